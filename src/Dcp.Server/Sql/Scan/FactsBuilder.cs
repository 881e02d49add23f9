using System.Buffers.Binary;
using System.Text;

namespace Dcp.Server.Sql;

/// <summary>
/// Collects the facts of a text while its tokens are read. For a client's text it looks names up at once. For the body
/// of a stored function it only lists them, and <see cref="SchemaGraph"/> connects them later.
/// </summary>
internal struct FactsBuilder
{
    /// <summary>
    /// Limit of code within code: a DO block that executes a text that defines a function, and so on.
    /// </summary>
    private const int Deepest = 6;

    /// <summary>Limit of steps and names that are kept for one text. With more, the text is unknown.</summary>
    private const int Most = 1000;

    /// <summary>Limit of the bytes of code that are read for one text, since dynamic SQL multiplies them.</summary>
    private const int MostCode = 8 << 20;

    private KnownNames? _names;
    private long _code;
    private StateEffects _effects;
    private StateEffects _indirect;
    private string? _why;
    private bool _isWhyUnknown;
    private bool _mayReset;
    private int _statements;
    private int _answered;
    private TextTraits _kind;

    /// <summary>A bit for each of the first parameters that the Parse declares with a type other than text.</summary>
    private ulong _otherTypes;

    /// <summary>The same for those that are boolean.</summary>
    private ulong _booleans;

    private List<SessionStep>? _steps;
    private List<Mention>? _mentions;
    private List<SchemaChange>? _changes;
    private List<ulong>? _unknown;
    private string[]? _settings;

    /// <summary>The keys of all names in a stored function; null for a client's text.</summary>
    private HashSet<ulong>? _uses;

    internal SqlRules Rules { get; set; }

    internal TextTraits Traits { get; set; }

    /// <summary>0 for the text's own statements, and more within the code that they run or define.</summary>
    internal int Depth { get; private set; }

    /// <summary>The effects of the objects that a statement defines; null outside of such a statement.</summary>
    internal StateEffects? Defined { get; set; }

    /// <summary>
    /// An earlier statement of the text has defined something with effects, which no catalogue has yet.
    /// </summary>
    internal bool HasDefined { get; set; }

    /// <summary>The present definition has reached its query, where unknown names may be functions again.</summary>
    internal bool IsInQuery { get; set; }

    /// <summary>The name in a DEALLOCATE.</summary>
    internal byte[]? Deallocates { get; set; }

    /// <summary>The present statement runs exactly once if the text succeeds.</summary>
    internal readonly bool IsOwn => Depth == 0 && Defined is null;

    /// <summary>The place of a name matters, because the text may go to a standby.</summary>
    internal readonly bool RoutesReads => _names is not { RoutesReads: false };

    /// <summary>Lasts, if the database has one of the known functions whose effect ends with the connection.</summary>
    internal readonly StateEffects Lasting =>
        _names is { } names && BuiltIns.Lasting.Any(one => names.Defines(NameKey.Of(one.Name)))
            ? StateEffects.Lasts
            : StateEffects.None;

    /// <summary>Reads a client's text token by token.</summary>
    internal static TextFacts Read(ReadOnlySpan<byte> sql, SqlRules rules, KnownNames names)
    {
        var end = sql.IndexOf((byte)0) is >= 0 and var zero ? zero : sql.Length;
        var text = sql[..end];
        FactsBuilder facts = new() { _names = names, Rules = rules };
        facts.ReadTypes(sql[end..]);
        if ((rules & SqlRules.Unsure) != 0 && (text.Contains((byte)'\\') || !Ascii.IsValid(text)))
            facts.Add(StateEffects.Unknown, "follows a change to how string literals are parsed");

        StatementReader.ReadAll(text, ref facts);
        facts.NoteDynamicReset(text);
        return facts.Build(text);
    }

    /// <summary>Reads the body of a stored function. Returns its own effect, and the keys of the names in it.</summary>
    /// <param name="arguments">Its arguments; null for a function in SQL.</param>
    internal static (NameEffect Own, ulong[] Uses) ReadFunction(ReadOnlySpan<byte> body, RoutineArguments? arguments)
    {
        FactsBuilder facts = new() { _uses = [] };
        facts.ReadCode(body, arguments);
        facts.NoteDynamicReset(body);
        var effects = facts._indirect & ~(StateEffects.Recalls | StateEffects.Lists);
        NameEffect own = new(effects, facts.Traits & TextTraits.Inherited, facts._settings ?? [], facts._why);
        return (own, [.. facts._uses!]);
    }

    /// <summary>Reads code within a statement: SQL, or PL/pgSQL if it has <paramref name="arguments"/>.</summary>
    internal void ReadCode(ReadOnlySpan<byte> code, RoutineArguments? arguments)
    {
        if (Depth == Deepest || (_code += code.Length) > MostCode)
        {
            Add(StateEffects.Unknown, "has too much code to analyze");
            return;
        }

        Depth++;
        var rules = Rules;

        // Code is read when it runs, by the rules of that moment.
        foreach (var each in (ReadOnlySpan<SqlRules>)[rules, rules ^ SqlRules.Backslashes])
        {
            if (each != rules && (code.IndexOf("\\'"u8) < 0 || IsBroken(code, each)))
                break;

            Rules = each;
            if (arguments is null)
                StatementReader.ReadAll(code, ref this);
            else
                RoutineReader.Read(code, arguments, ref this);
        }

        Rules = rules;
        Depth--;
    }

    /// <summary>Counts one of the text's own statements.</summary>
    /// <param name="kind">Its traits if it is the only one.</param>
    internal void Statement(TextTraits kind)
    {
        if (Depth > 0)
            return;

        _statements++;
        _kind = kind;
    }

    /// <summary>Notes effects of the present statement.</summary>
    /// <param name="why">The rest of a sentence about the statement.</param>
    internal void Add(StateEffects effects, string? why, bool isIndirect = false)
    {
        if (Defined is { } defined)
            Defined = defined | effects;
        else if (Depth > 0 || isIndirect)
            _indirect |= effects;
        else
            _effects |= effects;

        // The most expensive reason is the one to tell.
        var isUnknown = (effects & StateEffects.Unknown) != 0;
        if (
            why is not null
            && (effects & ~StateEffects.Passing) != 0
            && (_why is null || (isUnknown && !_isWhyUnknown))
        )
            (_why, _isWhyUnknown) = (why, isUnknown);
    }

    /// <summary>Notes a name, or one of the keys of <see cref="NameKey"/> that stand for many.</summary>
    internal void Use(ulong key)
    {
        if (_uses is not null)
            _uses.Add(key);
        else if (_names!.Find(key) is { } effect)
            Inherit(effect);
    }

    /// <summary>Notes a name that may be a table's or a view's.</summary>
    internal void UseTable(ulong key, bool writes)
    {
        if (_names is not { HasReads: false })
            Use(NameKey.For(key, NameUse.Read));

        if (writes && _names is not { HasWrites: false })
            Use(NameKey.For(key, NameUse.Write));
    }

    /// <summary>Notes the call of a function. One that the database did not have may be new, and do anything.</summary>
    internal void Call(ulong key, scoped in SqlReader name)
    {
        var isDeclared = Defined is not null && !IsInQuery;
        if (_uses is not null || isDeclared || _names!.Find(key) is not null || _names.Lacks(key))
        {
            Use(key);
            return;
        }

        Add(StateEffects.Unknown, _isWhyUnknown ? null : $"calls {name.Name}, which dcp has not analyzed yet", true);
        Traits |= TextTraits.Primary | TextTraits.Draws;
        if ((_unknown ??= []).Count < Most)
            _unknown.Add(key);
    }

    /// <summary>The database has a function of its own with this key, which may hide PostgreSQL's.</summary>
    internal readonly bool IsRedefined(ulong key) => _names?.Defines(key) == true;

    /// <summary>The value of this parameter arrives as text, or as a truth value if one is wanted.</summary>
    internal readonly bool IsReadable(int parameter, bool isTruth) =>
        parameter is > 0 and <= 64 && ((isTruth ? _otherTypes & ~_booleans : _otherTypes) >> (parameter - 1) & 1) == 0;

    /// <summary>Notes a step of the text's own statements. A step with a tag completes a statement.</summary>
    internal void Step(in SessionStep step)
    {
        if (!IsOwn)
            return;

        _mayReset |= step.Kind is StepKind.Reset or StepKind.ResetAll or StepKind.DiscardAll;
        if ((_steps ??= []).Count == Most)
        {
            Add(StateEffects.Unknown | StateEffects.Rescopes, "has too many statements that change the session");
            return;
        }

        _steps.Add(step);
        _answered += step.Tag is null ? 0 : 1;
    }

    /// <summary>Notes a step that changes one setting. Within code, only its name is of use.</summary>
    internal void Setting(in SessionStep step)
    {
        Step(step);
        var name = step.Name.Text;
        var isLocal = step.IsLocal.TruthIn(default) == true;
        if (!IsOwn && (name is null || SettingNames.Rescopes(name)))
            Add(StateEffects.Rescopes, null);

        if (!IsOwn && step.IsLocal.TruthIn(default) != false)
            Traits |= TextTraits.CodeSetsLocally;

        // The seed outlasts the transaction, even with LOCAL.
        var isSeed = name is not null && SettingNames.Is(name, "seed");
        if ((isLocal && !isSeed) || (name is not null && SettingNames.IsOfTransaction(name)))
            return;

        var hasRoom = name is not null && _names?.Custom?.Add(name) != false;
        if (!hasRoom)
            Add(StateEffects.Settings | StateEffects.HiddenName, "sets a setting whose name dcp cannot determine");
        else if (isSeed)
            Add(StateEffects.Unsure, "sets the seed of random()");
        else if (IsOwn)
            Add(step.Tag == "RESET" ? StateEffects.Resets : StateEffects.Settings, _why ?? $"sets {name}");
        else if (step.Kind == StepKind.Reset && SettingNames.IsUnlisted(name!))
            AddSettings([name!], StateEffects.Settings | StateEffects.Resets, _why ?? $"resets {name}");
        else if (step.Kind == StepKind.Reset)
            Add(StateEffects.AnySetting, $"resets {name}");
        else
            AddSettings([name!], StateEffects.Settings, _why ?? $"sets {name}");
    }

    /// <summary>
    /// Notes the name of a prepared statement. If it occurs more than once, the first mention counts.
    /// </summary>
    internal void Mention(scoped in SqlReader name, bool prepares)
    {
        if (Depth > 0 || !name.IsName)
            return;

        var bytes = Encoding.UTF8.GetBytes(name.Name);
        if ((_mentions ??= []).Count < Most && !_mentions.Exists(other => other.Name.AsSpan().SequenceEqual(bytes)))
            _mentions.Add(new Mention(bytes, prepares));
    }

    internal void Change(SchemaChange change)
    {
        Traits |= TextTraits.ChangesSchema;
        (_changes ??= []).Add(change);
    }

    /// <summary>A string that begins with RESET may be run by code that cannot be read.</summary>
    private void NoteDynamicReset(ReadOnlySpan<byte> text)
    {
        if ((_indirect & (StateEffects.Unknown | StateEffects.HiddenName)) == 0)
            return;

        var word = "reset "u8;
        for (; text.IndexOfAny("'$"u8) is >= 0 and var at; text = text[(at + 1)..])
        {
            if (text.Length > at + word.Length && Ascii.EqualsIgnoreCase(text.Slice(at + 1, word.Length), word))
                _indirect |= StateEffects.Resets | StateEffects.AnySetting;
        }
    }

    private void Inherit(NameEffect effect)
    {
        Traits |= effect.Traits;
        if (effect.Effects != StateEffects.None)
            AddSettings(effect.Settings, effect.Effects, effect.Why);
    }

    private void AddSettings(string[] names, StateEffects effects, string? why)
    {
        _settings = NameEffect.Union(_settings ?? [], names, ref effects);
        Add(effects, why, isIndirect: true);
    }

    private readonly TextFacts Build(ReadOnlySpan<byte> sql)
    {
        var traits =
            Traits
            | (
                _statements == 0 ? TextTraits.Ordinary
                : _statements == 1 ? _kind
                : TextTraits.None
            );
        // A standby refuses a write, whatever else it does.
        if ((traits & (TextTraits.Data | TextTraits.Query)) == TextTraits.Data)
            traits &= ~TextTraits.OfHost;

        if (_answered > 0 && _answered == _statements && ((_effects | _indirect) & StateEffects.Unknown) == 0)
            traits |= TextTraits.Answerable;

        if (_steps is null && _mentions is null && _changes is null && _why is null && Deallocates is null)
            return new TextFacts(_effects, _indirect, traits);

        TextDetails details = new()
        {
            Steps = _steps?.ToArray() ?? [],
            Settings = _settings ?? [],
            Mentions = _mentions?.ToArray() ?? [],
            Deallocates = _statements == 1 ? Deallocates : null,
            Changes = _changes?.ToArray() ?? [],
            Unknown = _unknown?.ToArray() ?? [],
            MayReset = _mayReset,
            Cause = _why is null ? null : new Cause(KnownShape.Of(sql), _why),
        };
        return new TextFacts(_effects, _indirect, traits, details);
    }

    private static bool IsBroken(ReadOnlySpan<byte> code, SqlRules rules)
    {
        SqlReader reader = new(code, rules);
        while (reader.Read()) { }
        return reader.IsBroken;
    }

    /// <param name="rest">The zero after a text, and in a Parse the types of its parameters.</param>
    private void ReadTypes(ReadOnlySpan<byte> rest)
    {
        const int boolean = 16,
            text = 25,
            unknown = 705,
            varchar = 1043;
        var bit = 1UL;
        for (var at = 1 + sizeof(short); at + sizeof(int) <= rest.Length && bit != 0; at += sizeof(int), bit <<= 1)
        {
            var type = BinaryPrimitives.ReadInt32BigEndian(rest[at..]);
            _otherTypes |= type is 0 or text or unknown or varchar ? 0 : bit;
            _booleans |= type == boolean ? bit : 0;
        }
    }
}
