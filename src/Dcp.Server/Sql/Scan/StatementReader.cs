using System.Text;

namespace Dcp.Server.Sql;

/// <summary>Reads statements by their first words. <see cref="NameReader"/> reads the names in the rest.</summary>
internal static class StatementReader
{
    private const TextTraits Data = TextTraits.Ordinary | TextTraits.Data;

    /// <summary>No first word of a statement is longer.</summary>
    private const int LongestWord = 12;

    internal static void ReadAll(ReadOnlySpan<byte> sql, ref FactsBuilder facts)
    {
        SqlReader reader = new(sql, facts.Rules);
        while (reader.Read())
        {
            if (reader.Kind == SqlTokenKind.Semicolon)
                continue;

            facts.Statement(Read(ref reader, ref facts));
            reader.SkipStatement();
        }
    }

    /// <summary>The present token in lower case if it may begin a statement; otherwise nothing.</summary>
    internal static ReadOnlySpan<char> WordOf(scoped in SqlReader reader, Span<char> buffer)
    {
        if (reader.Kind != SqlTokenKind.Word || reader.Token.Length > buffer.Length)
            return default;

        return Ascii.ToLower(reader.Token, buffer, out var length) == System.Buffers.OperationStatus.Done
            ? buffer[..length]
            : default;
    }

    /// <summary>Reads one statement, at most up to its end. Returns its kind.</summary>
    /// <param name="place">The place of the statement if it is not SQL by itself.</param>
    internal static TextTraits Read(ref SqlReader reader, ref FactsBuilder facts, NamePlace place = default)
    {
        while (reader.Skip('(')) { }
        if (facts.Depth > 0 && Skeleton.IsHole(reader))
            facts.Add(StateEffects.Unknown, Skeleton.Why);

        var word = WordOf(reader, stackalloc char[LongestWord]);
        switch (word)
        {
            case "select" when facts.IsOwn && SettingReader.TryReadSelect(ref reader, ref facts):
                return Data | TextTraits.Query;
            case "select":
                NameReader.Read(ref reader, ref facts, place | NamePlace.Select);
                return Data | TextTraits.Query;
            case "with" or "values" or "table":
                NameReader.Read(ref reader, ref facts, place);
                return Data | TextTraits.Query;
            case "insert" or "update" or "delete" or "merge" or "upsert":
                NameReader.Read(ref reader, ref facts, place | NamePlace.Writes);
                return Data;
            case "copy":
                return Copy(ref reader, ref facts);
            case "truncate":
                NameReader.Read(ref reader, ref facts, NamePlace.Writes);
                return TextTraits.Ordinary;
            case "begin" or "start" or "commit" or "end" or "abort" or "rollback":
                Transaction(ref reader, ref facts);
                return TextTraits.Ordinary;
            case "savepoint" or "release" or "show" or "fetch" or "move":
                return TextTraits.Ordinary;
            case "call":
                NameReader.Read(ref reader, ref facts, place);
                return TextTraits.Routine;
            case "do":
                Do(ref reader, ref facts);
                return TextTraits.Routine;
            case "explain":
                Explain(ref reader, ref facts);
                break;
            case "create" or "alter" or "import":
                SchemaReader.Read(ref reader, ref facts);
                break;
            case "set" or "reset" or "use":
                SettingReader.Read(ref reader, ref facts);
                break;
            default:
                ReadRare(word, ref reader, ref facts, place);
                break;
        }

        return TextTraits.None;
    }

    private static void ReadRare(
        scoped ReadOnlySpan<char> word,
        ref SqlReader reader,
        ref FactsBuilder facts,
        NamePlace place
    )
    {
        switch (word)
        {
            case "discard":
                Discard(ref reader, ref facts);
                break;
            case "listen":
                facts.Add(StateEffects.Listens, "runs LISTEN");
                break;
            case "unlisten":
                facts.Add(StateEffects.Unlistens, "runs UNLISTEN");
                reader.Read();
                if (reader.Skip('*') && reader.IsEnd)
                    facts.Step(new(StepKind.UnlistenAll, Tag: "UNLISTEN"));
                break;
            case "close":
                facts.Add(StateEffects.Ends, null);
                reader.Read();
                if (reader.Skip("all"u8) && reader.IsEnd)
                    facts.Step(new(StepKind.DropAll, Tag: "CLOSE CURSOR ALL"));
                break;
            case "drop":
                facts.Add(StateEffects.Ends, null);
                facts.Use(NameKey.SchemaChange);
                break;
            case "prepare":
                Prepare(ref reader, ref facts);
                break;
            case "execute":
                Execute(ref reader, ref facts);
                break;
            case "deallocate":
                Deallocate(ref reader, ref facts);
                break;
            case "declare":
                Declare(ref reader, ref facts);
                break;
            case "load":
                // Outside of code, the command tag shows whether it has succeeded.
                var lasts = facts.IsOwn ? StateEffects.None : StateEffects.Keeps | StateEffects.Lasts;
                facts.Add(StateEffects.Unknown | lasts, "loads a library");
                break;
            case "grant" or "revoke" or "comment" or "security" or "reassign":
                facts.Use(NameKey.SchemaChange);
                break;
            case "refresh" or "vacuum" or "analyze" or "analyse" or "reindex" or "cluster":
                NameReader.Read(ref reader, ref facts, NamePlace.Writes | NamePlace.NoCalls);
                break;
            case "notify" or "lock":
                facts.Traits |= facts.RoutesReads ? HostNames.Traits : TextTraits.None;
                goto default;
            default:
                // The others only run what they name, and so do the statements of PL/pgSQL and CockroachDB.
                facts.Traits |= facts.Depth == 0 ? TextTraits.Draws : TextTraits.None;
                NameReader.Read(ref reader, ref facts, place);
                break;
        }
    }

    private static TextTraits Copy(ref SqlReader reader, ref FactsBuilder facts)
    {
        var rest = reader;
        for (var depth = 0; !rest.IsEnd && (depth > 0 || !(rest.Is("from"u8) || rest.Is("to"u8))); rest.Read())
            depth += rest.Nesting;

        var isOut = rest.Is("to"u8) && rest.IsBefore("stdout"u8);
        NameReader.Read(ref reader, ref facts, isOut ? NamePlace.Sql : NamePlace.Writes);
        return isOut ? TextTraits.Ordinary | TextTraits.Query : TextTraits.Ordinary;
    }

    private static void Transaction(ref SqlReader reader, ref FactsBuilder facts)
    {
        var kind = reader.Is("begin"u8) || reader.Is("start"u8) ? StepKind.Begin : StepKind.End;
        var chains = false;
        for (; !reader.IsEnd; reader.Read())
        {
            kind = reader.Is("to"u8) ? StepKind.Rewind : kind;
            chains |= reader.Is("and"u8) && reader.IsBefore("chain"u8);
        }

        facts.Step(new(kind));
        if (chains)
            facts.Step(new(StepKind.Begin));
    }

    private static void Do(ref SqlReader reader, ref FactsBuilder facts)
    {
        var body = reader;
        var isReadable = true;
        for (; !reader.IsEnd; reader.Read())
        {
            if (reader.Is("language"u8))
                isReadable = reader.Read() && SchemaReader.IsLanguage(reader, "plpgsql"u8);
            else if (reader.IsText)
                body = reader;
        }

        if (isReadable && body.TryGetText(out var code))
            facts.ReadCode(code, RoutineArguments.None);
        else
            facts.Add(StateEffects.Unknown, "runs code that is not PL/pgSQL", isIndirect: true);

        facts.Traits |= TextTraits.Draws;
    }

    private static void Explain(ref SqlReader reader, ref FactsBuilder facts)
    {
        reader.Read();

        // Parentheses hold the options, or the statement.
        var options = reader;
        if (options.Skip('(') && !IsQuery(options))
        {
            while (!reader.IsEnd && !reader.Skip(')'))
                reader.Read();
        }

        while (reader.Skip("analyze"u8) || reader.Skip("analyse"u8) || reader.Skip("verbose"u8)) { }
        ReadInner(ref reader, ref facts);
    }

    /// <summary>Reads the statement within EXPLAIN, PREPARE or DECLARE, which may or may not run.</summary>
    private static void ReadInner(ref SqlReader reader, ref FactsBuilder facts)
    {
        if (reader.Is("execute"u8))
            Execute(ref reader, ref facts);
        else if (reader.Is("create"u8))
            SchemaReader.Read(ref reader, ref facts);
        else if (reader.Is("declare"u8))
            Declare(ref reader, ref facts);
        else
            NameReader.Read(ref reader, ref facts, reader.Is("refresh"u8) ? NamePlace.Writes : NamePlace.Sql);
    }

    internal static bool IsQuery(scoped in SqlReader reader) =>
        reader.IsSymbol('(')
        || reader.Is("select"u8)
        || reader.Is("with"u8)
        || reader.Is("values"u8)
        || reader.Is("table"u8);

    private static void Discard(ref SqlReader reader, ref FactsBuilder facts)
    {
        reader.Read();
        if (reader.Skip("all"u8))
        {
            facts.Add(StateEffects.Discards, "runs DISCARD ALL");
            facts.Traits |= TextTraits.TakesAll;
            facts.Step(new(StepKind.DiscardAll, Tag: reader.IsEnd ? "DISCARD ALL" : null));
        }
        else if (reader.Skip("temp"u8) || reader.Skip("temporary"u8))
        {
            facts.Add(StateEffects.Ends, null);
            facts.Step(new(StepKind.DropAll, Tag: reader.IsEnd ? "DISCARD TEMP" : null));
        }
        else if (reader.Skip("sequences"u8) && reader.IsEnd)
        {
            facts.Step(new(StepKind.DiscardSequences, Tag: "DISCARD SEQUENCES"));
        }
    }

    private static void Prepare(ref SqlReader reader, ref FactsBuilder facts)
    {
        reader.Read();
        if (reader.Is("transaction"u8) && reader.Peek != '(' && (reader.Peek | 0x20) != 'a')
        {
            // The transaction's settings stay as after a COMMIT.
            facts.Step(new(StepKind.End));
            return;
        }

        facts.Add(StateEffects.Prepares, "runs PREPARE");
        facts.Step(new(StepKind.Prepare));
        facts.Mention(reader, prepares: true);
        while (!reader.IsEnd && !reader.Skip("as"u8))
            reader.Read();

        NameReader.Read(ref reader, ref facts, NamePlace.Sql);
    }

    /// <summary>Reads EXECUTE with the name of a prepared statement.</summary>
    internal static void Execute(ref SqlReader reader, ref FactsBuilder facts)
    {
        reader.Read();
        facts.Add(facts.Depth == 0 ? StateEffects.Executes : StateEffects.Unknown, "runs a prepared statement");
        facts.Traits |= TextTraits.Draws;
        facts.Mention(reader, prepares: false);
        if (reader.IsName)
            reader.Read();

        NameReader.Read(ref reader, ref facts, NamePlace.Sql);
    }

    private static void Deallocate(ref SqlReader reader, ref FactsBuilder facts)
    {
        facts.Add(StateEffects.Deallocates, "runs DEALLOCATE");
        facts.Traits |= TextTraits.TakesAll;
        reader.Read();
        reader.Skip("prepare"u8);
        var name = reader;
        if (!name.IsName || (reader.Read() && !reader.IsEnd))
            return;

        if (name.Is("all"u8))
            facts.Step(new(StepKind.DeallocateAll, Tag: "DEALLOCATE ALL"));
        else if (facts.IsOwn)
            facts.Deallocates = Encoding.UTF8.GetBytes(name.Name);
    }

    private static void Declare(ref SqlReader reader, ref FactsBuilder facts)
    {
        while (!reader.IsEnd && !reader.Skip("for"u8))
        {
            var isWith = reader.Is("with"u8);
            if (reader.Read() && isWith && reader.Is("hold"u8))
                facts.Add(StateEffects.Cursors, "declares a cursor WITH HOLD");
        }

        NameReader.Read(ref reader, ref facts, NamePlace.Sql);
    }
}
