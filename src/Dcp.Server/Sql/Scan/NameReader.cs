namespace Dcp.Server.Sql;

/// <summary>The kind of text that <see cref="NameReader"/> reads.</summary>
[Flags]
internal enum NamePlace : byte
{
    Sql = 0,

    /// <summary>The statement may write to any table that it names.</summary>
    Writes = 1 << 0,

    /// <summary>PL/pgSQL: INTO names variables, and reading stops in front of EXECUTE.</summary>
    Routine = 1 << 1,

    /// <summary>A condition in PL/pgSQL: reading also stops in front of THEN.</summary>
    Condition = 1 << 2,

    /// <summary>Parentheses hold options and columns.</summary>
    NoCalls = 1 << 3,

    /// <summary>A SELECT, within which no statement can write.</summary>
    Select = 1 << 4,

    /// <summary>The head of a loop in PL/pgSQL: reading also stops in front of LOOP.</summary>
    Loop = 1 << 5,
}

/// <summary>
/// Finds the functions, views and tables in the rest of a statement. It needs no grammar: every name counts as a table,
/// as one that is written to after a word such as INSERT, and as a function in front of a parenthesis.
/// </summary>
internal struct NameReader
{
    private NamePlace _place;
    private int _depth;

    /// <summary>The keyword in front of the present name, with all its parts.</summary>
    private Keyword _before;

    /// <summary>The present token is part of a name that begins with pg_temp.</summary>
    private bool _isTemporary;

    /// <summary>The statement has DISTINCT or OPERATOR, so a call may follow a closing parenthesis.</summary>
    private bool _hasPrefix;

    private bool _isAfterDot;
    private bool _isAfterColon;

    internal NameReader(NamePlace place, ref FactsBuilder facts)
    {
        _place = place;
        facts.Use(NameKey.Everything);
        if ((place & NamePlace.Writes) != 0)
            NoteWrite(ref facts);
    }

    /// <summary>Reads from the present token to the end of the statement, or to where the place says.</summary>
    internal static void Read(ref SqlReader reader, ref FactsBuilder facts, NamePlace place)
    {
        NameReader names = new(place, ref facts);
        while (!reader.IsEnd && names.See(reader, ref facts))
            reader.Read();
    }

    /// <summary>Notes the present token. False if reading stops in front of it.</summary>
    internal bool See(scoped in SqlReader reader, ref FactsBuilder facts)
    {
        if (!reader.IsName)
        {
            SeeOther(reader, ref facts);
            return true;
        }

        var key = NameKey.Of(reader.Token);
        var word = Keywords.Of(key);
        var next = reader.Peek;
        if ((next == '(' && _before != Keyword.Into) || reader.IsByDot)
            SeeCall(reader, key, word, ref facts);

        var isLabel = _before is Keyword.As or Keyword.Into;
        if (reader.Kind == SqlTokenKind.QuotedWord || _isAfterDot || (next == '.' && word != Keyword.Into) || isLabel)
            word = Keyword.None;

        if (word != Keyword.None && !SeeKeyword(reader, word, ref facts))
            return false;

        SeeTable(reader, key, ref facts);
        if (next != '.')
            (_before, _isTemporary) = (word, false);

        _isAfterDot = false;
        return true;
    }

    private static void NoteWrite(ref FactsBuilder facts) =>
        facts.Traits |= TextTraits.Primary | TextTraits.Draws | (facts.Depth > 0 ? TextTraits.CodeWrites : 0);

    private void SeeOther(scoped in SqlReader reader, ref FactsBuilder facts)
    {
        if (reader.Kind == SqlTokenKind.EscapedWord)
            facts.Add(StateEffects.Unknown | facts.Lasting, "has a name with Unicode escapes");

        if (reader.IsText && facts.RoutesReads && HostNames.IsSetting(reader.Token))
            facts.Traits |= HostNames.Traits;

        _isAfterDot = reader.IsSymbol('.');
        if (_isAfterDot)
            return;

        _depth += reader.Nesting;

        // A type follows two colons, and an alias follows a closing parenthesis.
        var isBeforeName = reader.IsSymbol(':') ? _isAfterColon : reader.IsSymbol(')') && !_hasPrefix;
        _before = isBeforeName ? Keyword.BeforeName : Keyword.None;
        _isAfterColon = reader.IsSymbol(':') && reader.Rest is [(byte)':', ..];
        _isTemporary = false;
    }

    private bool SeeKeyword(scoped in SqlReader reader, Keyword word, ref FactsBuilder facts)
    {
        var isRoutine = (_place & NamePlace.Routine) != 0;
        switch (word)
        {
            case Keyword.Prefix:
                _hasPrefix = true;
                break;
            case Keyword.Select when _depth <= 0 && (_place & NamePlace.Writes) == 0:
                _place |= NamePlace.Select;
                break;
            case Keyword.Write when (_place & NamePlace.Select) != 0 || (_before == Keyword.For && !isRoutine):
                // FOR UPDATE only locks, unless it opens a cursor in PL/pgSQL.
                facts.Traits |= TextTraits.Primary;
                break;
            case Keyword.Write:
                NoteWrite(ref facts);
                _place |= NamePlace.Writes;
                break;
            case Keyword.For:
                if (reader.IsBefore("share"u8) || reader.IsBefore("key"u8))
                    facts.Traits |= TextTraits.Primary;
                break;
            case Keyword.Into when (_before != Keyword.Write || (_place & NamePlace.Select) != 0) && !isRoutine:
                var table = reader;
                table.Read();
                if (!SchemaReader.ReadPersistence(ref table, ref facts))
                    facts.Add(StateEffects.Temporary, SchemaReader.MayBeTemporary, isIndirect: true);
                break;
            case Keyword.Execute when isRoutine:
            case Keyword.Then when _depth <= 0 && RoutineReader.EndsHead(reader, _place):
                return false;
        }

        return true;
    }

    private readonly void SeeCall(scoped in SqlReader reader, ulong key, Keyword word, ref FactsBuilder facts)
    {
        if (word == Keyword.SetConfig)
        {
            SettingReader.ReadCall(reader, ref facts);
        }
        else if (word == Keyword.Function)
        {
            var effect = BuiltIns.Understood[key];
            facts.Add(effect.Effects, effect.Does);
            facts.Traits |= effect.Traits;
        }

        // Elsewhere a name is a table's, a type's or a column's. A temporary function was read when it was made.
        var mayBeNew =
            word == Keyword.None
            && _before is not (Keyword.BeforeName or Keyword.As)
            && (_place & NamePlace.NoCalls) == 0
            && !_isTemporary
            && !reader.IsByDot
            && !IsCommonTable(reader);
        if (!mayBeNew)
            facts.Use(key);
        else if (facts.Depth == 0 || !Skeleton.IsHole(reader))
            facts.Call(key, reader);
        else if (facts.Defined is null)
            facts.Add(StateEffects.Unknown, "calls a function whose name is computed");
    }

    /// <summary>The name is followed by columns, AS and a statement, as in a WITH clause.</summary>
    private static bool IsCommonTable(SqlReader reader)
    {
        reader.Read();
        while (reader.Read() && reader.IsName && reader.Read() && reader.IsSymbol(',')) { }
        if (!reader.Skip(')') || !reader.Skip("as"u8))
            return false;

        reader.Skip("not"u8);
        reader.Skip("materialized"u8);
        return reader.Skip('(')
            && (StatementReader.IsQuery(reader) || Keywords.Of(NameKey.Of(reader.Token)) == Keyword.Write);
    }

    private void SeeTable(scoped in SqlReader reader, ulong key, ref FactsBuilder facts)
    {
        var name = reader.Token;
        var writes = (_place & NamePlace.Writes) != 0;
        facts.UseTable(facts.Depth > 0 && Skeleton.IsHole(reader) ? NameKey.AnyTable : key, writes);
        if (name.Length < 5 || (name[0] | 0x20) is not ('p' or 't' or 'i' or 'l'))
            return;

        if (facts.RoutesReads && HostNames.Has(name))
            facts.Traits |= HostNames.Traits;

        if (SqlReader.Begins(name, "pg_temp"u8) && name[7..] is [] or [(byte)'_', >= (byte)'0' and <= (byte)'9', ..])
        {
            facts.Add(StateEffects.Temporary, "uses a temporary object");
            _isTemporary = true;
        }
        else if (reader.Names("pg_prepared_statements"u8) || reader.Names("pg_prepared_statement"u8))
        {
            facts.Add(StateEffects.Lists, null);
        }
        else if (writes && reader.Names("pg_settings"u8))
        {
            facts.Add(StateEffects.Unknown, "may update pg_settings", isIndirect: true);
        }
    }
}
