using System.Text;

namespace Dcp.Server.Sql;

/// <summary>Reads SET, RESET and set_config in all their forms, with the values where the text shows them.</summary>
internal static class SettingReader
{
    /// <summary>PostgreSQL cuts a longer name, also one that is a value.</summary>
    internal const int LongestName = 63;

    private static readonly ulong s_setConfig = NameKey.Of("set_config");
    private static readonly ulong s_unlockAll = NameKey.Of("pg_advisory_unlock_all");

    /// <summary>Reads a statement that begins with SET, RESET or CockroachDB's USE.</summary>
    internal static void Read(ref SqlReader reader, ref FactsBuilder facts)
    {
        var rest = reader;
        rest.Read();
        if (reader.Is("use"u8))
        {
            facts.Setting(new(StepKind.Set, new("database"), IsLocal: Argument.Of(false)));
            return;
        }

        var isLocal = SettingChange.SkipScope(ref rest);
        if ((rest.Is("transaction"u8) || rest.Is("constraints"u8)) && rest.Peek != '.')
            return;

        if (!isLocal && rest.Is("characteristics"u8) && rest.IsBefore("as"u8))
        {
            rest.Read();
            rest.Read();
            ReadCharacteristics(ref rest, ref facts);
            return;
        }

        var tag = reader.Is("reset"u8) ? "RESET" : "SET";
        var change = SettingChange.Read(ref reader);
        if (change is null)
            ReadUnnamed(rest, isLocal, ref facts);
        else if (change.Value.Name is not { } name)
            ResetAll(ref reader, ref facts);
        else if (IsExact(name, facts.Rules))
            ReadValue(ref reader, SettingNames.Present(name), change.Value, tag, ref facts);
        else
            facts.Setting(new(StepKind.Set, IsLocal: Argument.Of(isLocal)));
    }

    /// <summary>The database reads the same name: it is not cut, computed, or in another encoding.</summary>
    private static bool IsExact(string name, SqlRules rules) =>
        Encoding.UTF8.GetByteCount(name) <= LongestName
        && (
            Ascii.IsValid(name)
            || ((rules & ~SqlRules.Backslashes) == 0 && !name.Contains('\uFFFD', StringComparison.Ordinal))
        );

    /// <summary>
    /// Reads a SELECT that only calls set_config or pg_advisory_unlock_all, so that each call runs once and in order.
    /// False for all others; the reader has not moved then.
    /// </summary>
    internal static bool TryReadSelect(ref SqlReader reader, ref FactsBuilder facts)
    {
        var rest = reader;
        rest.Read();
        if (IsCall(ref rest, "pg_advisory_unlock_all"u8))
        {
            if (!rest.Skip('(') || !rest.Skip(')') || !rest.IsEnd || facts.IsRedefined(s_unlockAll))
                return false;

            facts.Add(StateEffects.Ends, null);
            facts.Traits |= TextTraits.Advisory | TextTraits.Primary;
            facts.Step(new(StepKind.UnlockAll, Tag: "SELECT 1"));
            reader = rest;
            return true;
        }

        List<SessionStep>? steps = null;
        rest = reader;
        do
        {
            rest.Read();
            if (!IsCall(ref rest, "set_config"u8) || ReadArguments(ref rest, facts) is not { IsUncertain: false } step)
                return false;

            (steps ??= []).Add(step);
            if (rest.Read() && rest.Skip("as"u8))
                rest.Read();
        } while (rest.IsSymbol(','));

        if (!rest.IsEnd || facts.IsRedefined(s_setConfig))
            return false;

        foreach (var step in steps)
            facts.Setting(step);

        facts.Traits |= TextTraits.Primary;
        reader = rest;
        return true;
    }

    /// <summary>Reads a call of set_config that may run any number of times. The reader is on the name.</summary>
    internal static void ReadCall(SqlReader reader, ref FactsBuilder facts)
    {
        facts.Traits |= TextTraits.Primary;
        if (!reader.Read() || !reader.IsSymbol('('))
            return;

        var value = reader;
        var step = ReadArguments(ref reader, facts);

        // NULL resets the setting. Only a list shows whether that has happened, unless it lacks the setting.
        ReadArgument(ref value, facts);
        var resets = value.IsBefore("null"u8);
        facts.Setting(step with { Kind = resets ? StepKind.Reset : StepKind.Set, IsUncertain = true });
        if (
            resets
            && step.IsLocal.TruthIn(default) != true
            && step.Name.Text is { } name
            && !SettingNames.IsUnlisted(name)
        )
            facts.Add(StateEffects.AnySetting, $"resets {name}");
    }

    /// <summary>The reader is on this function of PostgreSQL. It ends on the opening parenthesis.</summary>
    private static bool IsCall(ref SqlReader reader, ReadOnlySpan<byte> name)
    {
        var rest = reader;
        if (rest.Names("pg_catalog"u8) && (!rest.Read() || !rest.Skip('.')))
            return false;

        if (!rest.Names(name) || !rest.Read() || !rest.IsSymbol('('))
            return false;

        reader = rest;
        return true;
    }

    /// <summary>Reads from the opening parenthesis to the closing one. Uncertain if an argument is computed.</summary>
    private static SessionStep ReadArguments(ref SqlReader reader, in FactsBuilder facts)
    {
        var name = ReadArgument(ref reader, facts);
        var value = ReadArgument(ref reader, facts);
        var isLocal = ReadArgument(ref reader, facts, isTruth: true);
        if (name?.Text is { } given)
            name = new Argument(SettingNames.Present(given));

        return new(StepKind.Set, name ?? default, value ?? default, isLocal ?? default)
        {
            IsUncertain = name is null || value is null || isLocal is null || !reader.IsSymbol(')'),
        };
    }

    /// <summary>Reads one argument, and ends on the comma or parenthesis after it. Null if it is computed.</summary>
    private static Argument? ReadArgument(ref SqlReader reader, in FactsBuilder facts, bool isTruth = false)
    {
        // Nested calls would be read again at every level.
        const int longest = 200;
        if (!reader.IsSymbol('(') && !reader.IsSymbol(','))
            return null;

        reader.Read();
        var value = ArgumentOf(reader, facts, isTruth);
        for (int depth = 0, count = 0; !reader.IsEnd && count < longest; reader.Read(), count++)
        {
            if (depth == 0 && (reader.Nesting < 0 || reader.IsSymbol(',')))
                return value;

            depth += reader.Nesting;
            if (count > 0 && !IsHarmlessCast(reader, isTruth))
                value = null;
        }

        reader.MoveTo(reader.Next + reader.Rest.Length);
        return null;
    }

    private static bool IsHarmlessCast(scoped in SqlReader reader, bool isTruth) =>
        reader.IsSymbol(':')
        || reader.Is("text"u8)
        || reader.Is("varchar"u8)
        || (isTruth && (reader.Is("bool"u8) || reader.Is("boolean"u8)));

    private static Argument? ArgumentOf(scoped in SqlReader reader, in FactsBuilder facts, bool isTruth)
    {
        if (reader.Kind == SqlTokenKind.Parameter)
            return new Argument(
                null,
                facts.IsOwn && facts.IsReadable(reader.Parameter, isTruth) ? reader.Parameter : 0
            );

        if (reader.IsText)
            return new Argument(reader.TryGetText(out var text) ? Argument.Decode(text, facts.Rules) : null);

        return reader.Is("true"u8) || reader.Is("false"u8) || IsInteger(reader) ? new Argument(reader.Name) : null;
    }

    /// <summary>A number that PostgreSQL writes as it is written here.</summary>
    private static bool IsInteger(scoped in SqlReader reader) =>
        reader.Kind == SqlTokenKind.Number
        && reader.Token is [(byte)'0'] or [not (byte)'0', ..]
        && !reader.Token.ContainsAnyExceptInRange((byte)'0', (byte)'9');

    private static void ResetAll(ref SqlReader reader, ref FactsBuilder facts)
    {
        facts.Add(
            facts.IsOwn ? StateEffects.Resets : StateEffects.Resets | StateEffects.AnySetting | StateEffects.Rescopes,
            "runs RESET ALL"
        );
        reader.Read();
        facts.Step(new(StepKind.ResetAll, Tag: reader.IsEnd ? "RESET" : null));
    }

    /// <summary>Notes a SET whose name cannot be read.</summary>
    private static void ReadUnnamed(SqlReader reader, bool isLocal, ref FactsBuilder facts)
    {
        if (reader.IsEnd)
            return;

        var isHidden = false;
        for (; !reader.IsEnd; reader.Read())
            isHidden |= reader.Kind == SqlTokenKind.EscapedWord || (facts.Depth > 0 && Skeleton.IsHole(reader));

        if (isLocal || isHidden)
            facts.Setting(new(StepKind.Set, IsLocal: Argument.Of(isLocal)));
        else
            facts.Add(StateEffects.Settings | StateEffects.AnySetting | StateEffects.Rescopes, "has an unusual SET");
    }

    private static void ReadValue(
        ref SqlReader reader,
        string name,
        SettingChange change,
        string tag,
        ref FactsBuilder facts
    )
    {
        string? value = null;
        if (!change.IsDefault)
            value = ValueOf(ref reader, name, facts.Rules);
        else if (tag == "SET")
            reader.Read();

        var kind = change.IsDefault ? StepKind.Reset : StepKind.Set;
        var isWhole = reader.IsEnd && !change.IsLocal && (change.IsDefault || value is not null);
        facts.Setting(new(kind, new(name), new(value), Argument.Of(change.IsLocal), isWhole ? tag : null));
    }

    /// <summary>The value of a SET as one text, as PostgreSQL joins it; null if the form is unusual.</summary>
    private static string? ValueOf(ref SqlReader reader, string name, SqlRules rules)
    {
        StringBuilder value = new();
        do
        {
            var sign = reader.Skip('-') ? "-" : "";
            var item =
                reader.Kind == SqlTokenKind.Number ? NumberOf(reader, sign)
                : sign.Length > 0 ? null
                : reader.IsName ? WordOf(reader)
                : reader.TryGetText(out var text) ? Argument.Decode(text, rules)
                : null;
            if (item is not null && reader.Kind != SqlTokenKind.Number && SettingNames.IsList(name))
                item = Keywords.Identifier(item);

            if (item is null)
                return null;

            value.Append(value.Length > 0 ? ", " : "").Append(item);
            reader.Read();
        } while ((SettingNames.IsList(name) || SettingNames.Is(name, "DateStyle")) && reader.Skip(','));

        return reader.IsEnd ? value.ToString() : null;
    }

    /// <summary>A name as a value; null if PostgreSQL may cut it, or refuse it as a keyword.</summary>
    private static string? WordOf(scoped in SqlReader reader)
    {
        if (reader.Token.Length > LongestName || !Ascii.IsValid(reader.Token))
            return null;

        var name = reader.Name;
        var isValue = reader.Kind == SqlTokenKind.QuotedWord || name is "true" or "false" or "on" or "none";
        return isValue || Keywords.Identifier(name) == name ? name : null;
    }

    private static string? NumberOf(scoped in SqlReader reader, string sign) =>
        (IsInteger(reader) && (sign.Length == 0 || reader.Token[0] != '0')) || reader.Token.Contains((byte)'.')
            ? sign + Encoding.ASCII.GetString(reader.Token)
            : null;

    /// <summary>Reads the modes after SET SESSION CHARACTERISTICS AS.</summary>
    private static void ReadCharacteristics(ref SqlReader reader, ref FactsBuilder facts)
    {
        var isKnown = reader.Skip("transaction"u8) && !reader.IsEnd;
        while (isKnown && !reader.IsEnd)
        {
            var (name, value) =
                reader.Skip("isolation"u8) ? ("isolation", reader.Skip("level"u8) ? LevelOf(ref reader) : null)
                : reader.Skip("read"u8)
                    ? (
                        "read_only",
                        reader.Skip("only"u8) ? "on"
                        : reader.Skip("write"u8) ? "off"
                        : null
                    )
                : reader.Skip("not"u8) ? ("deferrable", reader.Skip("deferrable"u8) ? "off" : null)
                : ("deferrable", reader.Skip("deferrable"u8) ? "on" : null);
            isKnown = value is not null;
            var tag = reader.IsEnd ? "SET" : null;
            if (isKnown)
                facts.Setting(
                    new(StepKind.Set, new($"default_transaction_{name}"), new(value), Argument.Of(false), tag)
                );

            reader.Skip(',');
        }

        if (!isKnown)
            facts.Add(StateEffects.Settings | StateEffects.AnySetting, "has an unusual SET");
    }

    private static string? LevelOf(ref SqlReader reader) =>
        reader.Skip("serializable"u8) ? "serializable"
        : reader.Skip("repeatable"u8) ? (reader.Skip("read"u8) ? "repeatable read" : null)
        : !reader.Skip("read"u8) ? null
        : reader.Skip("committed"u8) ? "read committed"
        : reader.Skip("uncommitted"u8) ? "read uncommitted"
        : null;
}
