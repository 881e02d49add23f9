using System.Text;

namespace Dcp.Server.Sql;

/// <summary>Reads statements word by word, for <see cref="StateScan"/>.</summary>
internal static class StatementEffects
{
    /// <summary>
    /// The combined effects of all statements in a text. Adds the names of custom settings to <paramref name="names"/>.
    /// </summary>
    internal static StateEffects Of(ReadOnlySpan<byte> sql, CustomNames? names)
    {
        // A name with escapes may be any name.
        var effects = sql.IndexOf("&\""u8) < 0 ? StateEffects.None : StateEffects.Unknown;
        SqlReader reader = new(sql);
        while (reader.Read())
        {
            if (reader.Kind == SqlTokenKind.Semicolon)
                continue;
            var makes = StateScan.MayMakeTables(reader.Token);
            effects |= First(ref reader, names);
            effects |= Rest(ref reader, names, makes);
        }

        return effects;
    }

    /// <summary>Reads the first words of a statement. The reader ends on the last one.</summary>
    private static StateEffects First(ref SqlReader reader, CustomNames? names)
    {
        if (reader.Is("set"u8))
            return Set(ref reader, names);
        if (reader.Is("reset"u8))
        {
            reader.Read();
            _ = Note(reader.ReadName(), names);
            return StateEffects.Resets;
        }

        if (reader.Is("discard"u8))
            return Discard(ref reader);
        if (reader.Is("listen"u8))
            return StateEffects.Listens;
        if (reader.Is("unlisten"u8))
            return StateEffects.Unlistens;
        if (reader.Is("prepare"u8))
            return reader.Read() && reader.Is("transaction"u8) ? StateEffects.None : StateEffects.Prepares;
        if (reader.Is("deallocate"u8))
            return StateEffects.Deallocates;
        if (reader.Is("execute"u8))
            return StateEffects.Executes;
        if (reader.Is("drop"u8) || reader.Is("alter"u8) || reader.Is("close"u8))
            return StateEffects.Ends;
        if (reader.Is("do"u8) || reader.Is("call"u8) || reader.Is("explain"u8))
        {
            var effects = StateEffects.Unknown;
            if (names?.AddMentioned(reader.Rest) == false)
                effects |= StateEffects.HiddenName;
            return MentionsRecall(reader.Rest) ? effects | StateEffects.Recalls : effects;
        }

        if (reader.Is("use"u8))
            return StateEffects.Settings;
        if (reader.Is("create"u8) && MakesFunction(reader))
            names?.AddOfFunction(reader.Rest);
        return StateEffects.None;
    }

    /// <summary>Searches strings too, because the body of a DO block is one.</summary>
    private static bool MentionsRecall(ReadOnlySpan<byte> sql)
    {
        var text = Encoding.UTF8.GetString(sql);
        return text.Contains("currval", StringComparison.OrdinalIgnoreCase)
            || text.Contains("lastval", StringComparison.OrdinalIgnoreCase);
    }

    private static bool MakesFunction(SqlReader reader)
    {
        reader.Read();
        if (reader.Is("or"u8) && reader.Read())
            reader.Read();
        return reader.Is("function"u8) || reader.Is("procedure"u8);
    }

    private static StateEffects Set(ref SqlReader reader, CustomNames? names)
    {
        reader.Read();
        if (reader.Is("local"u8) || reader.Is("transaction"u8) || reader.Is("constraints"u8))
            return StateEffects.None;
        if (reader.Is("session"u8))
            reader.Read();
        return StateEffects.Settings | Note(reader.ReadName(), names);
    }

    private static StateEffects Discard(ref SqlReader reader)
    {
        reader.Read();
        if (reader.Is("all"u8))
            return StateEffects.Discards;
        return reader.Is("temp"u8) || reader.Is("temporary"u8) ? StateEffects.Ends : StateEffects.None;
    }

    /// <summary>A custom setting for which there is no room cannot be asked for.</summary>
    private static StateEffects Note(string? setting, CustomNames? names) =>
        setting is null || names?.Add(setting) != false ? StateEffects.None : StateEffects.HiddenName;

    /// <summary>Reads the rest of a statement: calls of functions, and words that change its meaning.</summary>
    private static StateEffects Rest(ref SqlReader reader, CustomNames? names, bool makes)
    {
        var effects = StateEffects.None;
        var isCursor = reader.Is("declare"u8);
        var creates = reader.Is("create"u8);
        while (!reader.IsEnd)
        {
            if (reader.IsName && reader.Token.Length >= 4)
                effects |= Word(ref reader, names, makes, creates, isCursor);
            else if (!reader.Read())
                break;
        }

        return effects;
    }

    /// <summary>Reads a word within a statement, and moves on.</summary>
    private static StateEffects Word(ref SqlReader reader, CustomNames? names, bool makes, bool creates, bool isCursor)
    {
        StateEffects effects;
        if (reader.Names("set_config"u8))
        {
            reader.Read();
            var call = reader;
            return reader.IsSymbol('(') ? EffectsOf(SetConfig.Read(ref call), names) : StateEffects.None;
        }

        if (makes && reader.Is("into"u8))
        {
            reader.Read();
            while (reader.Is("global"u8) || reader.Is("local"u8))
                reader.Read();
            return reader.Is("temp"u8) || reader.Is("temporary"u8) ? StateEffects.Temporary : StateEffects.None;
        }

        if (reader.Names("pg_prepared_statements"u8) || reader.Names("pg_prepared_statement"u8))
            effects = StateEffects.Lists;
        else if (reader.Names("pg_temp"u8))
            effects = StateEffects.Temporary;
        else if (creates && (reader.Is("temp"u8) || reader.Is("temporary"u8)))
            effects = StateEffects.Temporary;
        else if (creates && reader.Is("execute"u8))
            effects = StateEffects.Executes;
        else if (isCursor && reader.Is("with"u8))
        {
            reader.Read();
            return reader.Is("hold"u8) ? StateEffects.Cursors : StateEffects.None;
        }
        else
            effects = reader.IsCalled ? Call(reader) : StateEffects.None;

        reader.Read();
        return effects;
    }

    /// <summary>The effects of PostgreSQL's own functions that are known exactly.</summary>
    private static StateEffects Call(SqlReader reader)
    {
        if (
            reader.Names("pg_advisory_lock"u8)
            || reader.Names("pg_advisory_lock_shared"u8)
            || reader.Names("pg_try_advisory_lock"u8)
            || reader.Names("pg_try_advisory_lock_shared"u8)
        )
            return StateEffects.Locks;
        if (
            reader.Names("pg_advisory_unlock"u8)
            || reader.Names("pg_advisory_unlock_shared"u8)
            || reader.Names("pg_advisory_unlock_all"u8)
        )
            return StateEffects.Ends;
        if (reader.Names("nextval"u8) || reader.Names("setval"u8))
            return StateEffects.Draws;
        if (reader.Names("currval"u8) || reader.Names("lastval"u8))
            return StateEffects.Recalls;
        // The seed of random() cannot be read from the database.
        return reader.Names("setseed"u8) ? StateEffects.Unsure : StateEffects.None;
    }

    /// <summary>The effects of set_config itself. A call within an argument has its own.</summary>
    private static StateEffects EffectsOf(SetConfig call, CustomNames? names)
    {
        if (call.IsLocal.IsTrue)
            return StateEffects.None;
        return StateEffects.Settings | (call.Name.Text is null ? StateEffects.HiddenName : Note(call.Name.Text, names));
    }
}
