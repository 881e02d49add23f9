namespace Dcp.Server.Sql;

/// <summary>A text that only begins a transaction block, or only sets the modes of the current one.</summary>
/// <param name="IsReadOnly">The access mode in the text; null if it has none, so that the session's default
/// applies.</param>
/// <param name="IsSerializable">Standbys do not support serializable transactions.</param>
/// <param name="IsRepeatableRead">The isolation level is REPEATABLE READ, or a lower one; null if the text names
/// none.</param>
internal readonly record struct TransactionStart(bool? IsReadOnly, bool IsSerializable, bool? IsRepeatableRead)
{
    /// <summary>Begins such a transaction again on another server.</summary>
    internal string BeginSql =>
        IsRepeatableRead switch
        {
            null => "BEGIN",
            true => "BEGIN ISOLATION LEVEL REPEATABLE READ",
            _ when IsSerializable => "BEGIN ISOLATION LEVEL SERIALIZABLE",
            _ => "BEGIN ISOLATION LEVEL READ COMMITTED",
        }
        + (
            IsReadOnly is not { } isReadOnly ? ""
            : isReadOnly ? " READ ONLY"
            : " READ WRITE"
        )
        + (IsDeferrable ? " DEFERRABLE" : "");

    private bool IsDeferrable { get; init; }

    /// <summary>The text begins with the end of a transaction, or with a rollback to a savepoint.</summary>
    internal static bool IsTransactionEnd(ReadOnlySpan<byte> sql)
    {
        SqlLexer lexer = new(sql);
        lexer.Read();
        return lexer.Is("commit"u8) || lexer.Is("rollback"u8) || lexer.Is("end"u8) || lexer.Is("abort"u8);
    }

    /// <summary>The text begins with a COMMIT.</summary>
    internal static bool IsCommit(ReadOnlySpan<byte> sql)
    {
        SqlLexer lexer = new(sql);
        return lexer.Read() && (lexer.Is("commit"u8) || lexer.Is("end"u8));
    }

    /// <summary>The text rolls back the whole transaction block, and does nothing else.</summary>
    internal static bool IsRollback(ReadOnlySpan<byte> sql)
    {
        // Most callers have a COMMIT.
        if (sql is [(byte)'c' or (byte)'C', ..])
            return false;

        SqlLexer lexer = new(sql.IndexOf((byte)0) is >= 0 and var end ? sql[..end] : sql);
        lexer.Read();
        if (!lexer.Skip("rollback"u8) && !lexer.Skip("abort"u8))
            return false;
        _ = lexer.Skip("work"u8) || lexer.Skip("transaction"u8);
        while (lexer.Kind == SqlTokenKind.Semicolon)
            lexer.Read();
        return lexer.Kind == SqlTokenKind.End;
    }

    /// <summary>The text is one SET LOCAL, and nothing else.</summary>
    /// <param name="statement">The statement without its semicolon.</param>
    internal static bool IsLocalSet(ReadOnlySpan<byte> sql, out ReadOnlySpan<byte> statement)
    {
        statement = sql.IndexOf((byte)0) is >= 0 and var end ? sql[..end] : sql;
        SqlLexer lexer = new(statement);
        if (!lexer.Read() || !lexer.Skip("set"u8) || !lexer.Is("local"u8))
            return false;
        lexer.SkipStatement();
        if (lexer.Kind == SqlTokenKind.Semicolon)
            statement = statement[..lexer.TokenStart];
        return !lexer.Read();
    }

    /// <summary>The modes after a later statement has set these.</summary>
    internal TransactionStart With(TransactionStart later) =>
        (later.IsRepeatableRead is null ? this : later) with
        {
            IsReadOnly = later.IsReadOnly ?? IsReadOnly,
            IsDeferrable = IsDeferrable || later.IsDeferrable,
        };

    /// <summary>
    /// Parses a BEGIN or START TRANSACTION, also with a SET TRANSACTION behind it. Null if the text does anything else.
    /// </summary>
    internal static TransactionStart? Parse(ReadOnlySpan<byte> sql)
    {
        SqlLexer lexer = new(sql);
        lexer.Read();
        var isStart = lexer.Is("start"u8);
        if (!isStart && !lexer.Is("begin"u8))
            return null;
        lexer.Read();
        if (lexer.Is("transaction"u8) || (!isStart && lexer.Is("work"u8)))
            lexer.Read();
        else if (isStart)
            return null;
        var start = default(TransactionStart).With(ref lexer);
        if (TrySkipSetTransaction(ref lexer))
            start = start?.With(ref lexer);
        return lexer.Kind == SqlTokenKind.End ? start : null;
    }

    /// <summary>Parses a SET TRANSACTION. Null if the text does anything else.</summary>
    internal static TransactionStart? ParseSet(ReadOnlySpan<byte> sql)
    {
        SqlLexer lexer = new(sql);
        lexer.Read();
        var modes = TrySkipSetTransaction(ref lexer) ? default(TransactionStart).With(ref lexer) : null;
        return lexer.Kind == SqlTokenKind.End ? modes : null;
    }

    private static bool TrySkipSetTransaction(ref SqlLexer lexer) =>
        lexer.Is("set"u8) && lexer.Read() && lexer.Is("transaction"u8) && lexer.Read();

    /// <summary>Adds the modes up to the end of the statement. Null if there is anything else.</summary>
    private TransactionStart? With(ref SqlLexer lexer)
    {
        var start = this;
        while (!lexer.IsStatementEnd)
        {
            if (lexer.Is("isolation"u8))
            {
                // Skips LEVEL, and then the first of two words.
                lexer.Read();
                lexer.Read();
                start = start with
                {
                    IsSerializable = lexer.Is("serializable"u8),
                    IsRepeatableRead = lexer.Is("repeatable"u8),
                };
                if (!start.IsSerializable)
                    lexer.Read();
            }
            else if (lexer.Is("read"u8))
            {
                lexer.Read();
                start = start with { IsReadOnly = lexer.Is("only"u8) };
            }
            else if (lexer.Is("not"u8) || lexer.Is("deferrable"u8))
            {
                start = start with { IsDeferrable = !lexer.Skip("not"u8) };
            }
            else if (!lexer.IsSymbol(','))
            {
                return null;
            }

            lexer.Read();
        }

        while (lexer.Kind == SqlTokenKind.Semicolon)
            lexer.Read();
        return start;
    }
}
