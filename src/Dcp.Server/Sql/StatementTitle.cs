namespace Dcp.Server.Sql;

/// <summary>
/// A short name for a statement: its command, and the first table that it is about. <c>SELECT users</c>
/// </summary>
/// <param name="Command">In capitals; empty if the text does not begin with a word.</param>
/// <param name="Table">With its schema, as written; empty if there is none.</param>
internal readonly record struct StatementTitle(string Command, string Table)
{
    public override string ToString() => Table.Length == 0 ? Command : $"{Command} {Table}";

    /// <param name="sql">A text or a fingerprint.</param>
    internal static StatementTitle Parse(ReadOnlySpan<byte> sql)
    {
        SqlLexer lexer = new(sql);
        if (!lexer.Read() || lexer.Kind != SqlTokenKind.Word)
            return new StatementTitle("", "");
        var command = lexer.Name;
        var depth = 0;
        do
        {
            if (lexer.IsSymbol('('))
                depth++;
            else if (lexer.IsSymbol(')'))
                depth--;
            if (depth != 0)
                continue;
            // After WITH, the command comes after the parenthesized queries.
            if (command == "with" && IsCommand(lexer))
                command = lexer.Name;
            if (PrecedesTable(lexer, command) && ReadTableName(ref lexer) is { } table)
                return new StatementTitle(command.ToUpperInvariant(), table);
        } while (lexer.Read() && lexer.Kind != SqlTokenKind.Semicolon);

        return new StatementTitle(command.ToUpperInvariant(), "");
    }

    private static bool IsCommand(in SqlLexer lexer) =>
        lexer.Is("select"u8)
        || lexer.Is("insert"u8)
        || lexer.Is("update"u8)
        || lexer.Is("delete"u8)
        || lexer.Is("merge"u8);

    private static bool PrecedesTable(in SqlLexer lexer, string command) =>
        command switch
        {
            "select" or "delete" => lexer.Is("from"u8),
            "insert" or "merge" => lexer.Is("into"u8),
            "update" => lexer.Is("update"u8),
            _ => false,
        };

    private static string? ReadTableName(ref SqlLexer lexer)
    {
        lexer.Read();
        if (lexer.Is("only"u8))
            lexer.Read();
        return lexer.ReadName();
    }
}
