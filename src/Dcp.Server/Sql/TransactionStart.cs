namespace Dcp.Server.Sql;

/// <summary>A text that only begins a transaction block, or only sets the modes of the present one.</summary>
/// <param name="IsReadOnly">The access mode in the text; null if it has none, so that the session's default
/// applies.</param>
/// <param name="IsSerializable">Standbys do not support serializable transactions.</param>
/// <param name="IsRepeatable">The isolation level is REPEATABLE READ, or a lower one; null if the text names
/// none.</param>
internal readonly record struct TransactionStart(bool? IsReadOnly, bool IsSerializable, bool? IsRepeatable)
{
    /// <summary>Begins such a transaction again on another server.</summary>
    internal string Sql =>
        IsRepeatable switch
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
    internal static bool Ends(ReadOnlySpan<byte> sql)
    {
        SqlReader reader = new(sql);
        reader.Read();
        return reader.Is("commit"u8) || reader.Is("rollback"u8) || reader.Is("end"u8) || reader.Is("abort"u8);
    }

    /// <summary>The text is one SET LOCAL, and nothing else.</summary>
    /// <param name="statement">The statement without its semicolon.</param>
    internal static bool IsLocalSet(ReadOnlySpan<byte> sql, out ReadOnlySpan<byte> statement)
    {
        statement = sql.IndexOf((byte)0) is >= 0 and var end ? sql[..end] : sql;
        SqlReader reader = new(statement);
        if (!reader.Read() || !reader.Skip("set"u8) || !reader.Is("local"u8))
            return false;
        reader.SkipStatement();
        if (reader.Kind == SqlTokenKind.Semicolon)
            statement = statement[..reader.Start];
        return !reader.Read();
    }

    /// <summary>The modes after a later statement has set these.</summary>
    internal TransactionStart With(TransactionStart later) =>
        (later.IsRepeatable is null ? this : later) with
        {
            IsReadOnly = later.IsReadOnly ?? IsReadOnly,
            IsDeferrable = IsDeferrable || later.IsDeferrable,
        };

    /// <summary>
    /// Parses a BEGIN or START TRANSACTION, also with a SET TRANSACTION behind it. Null if the text does anything else.
    /// </summary>
    internal static TransactionStart? Of(ReadOnlySpan<byte> sql)
    {
        SqlReader reader = new(sql);
        reader.Read();
        var starts = reader.Is("start"u8);
        if (!starts && !reader.Is("begin"u8))
            return null;
        reader.Read();
        if (reader.Is("transaction"u8) || (!starts && reader.Is("work"u8)))
            reader.Read();
        else if (starts)
            return null;
        var start = default(TransactionStart).With(ref reader);
        if (SetsTransaction(ref reader))
            start = start?.With(ref reader);
        return reader.Kind == SqlTokenKind.End ? start : null;
    }

    /// <summary>Parses a SET TRANSACTION. Null if the text does anything else.</summary>
    internal static TransactionStart? OfSet(ReadOnlySpan<byte> sql)
    {
        SqlReader reader = new(sql);
        reader.Read();
        var modes = SetsTransaction(ref reader) ? default(TransactionStart).With(ref reader) : null;
        return reader.Kind == SqlTokenKind.End ? modes : null;
    }

    private static bool SetsTransaction(ref SqlReader reader) =>
        reader.Is("set"u8) && reader.Read() && reader.Is("transaction"u8) && reader.Read();

    /// <summary>Adds the modes up to the end of the statement. Null if there is anything else.</summary>
    private TransactionStart? With(ref SqlReader reader)
    {
        var start = this;
        while (!reader.IsEnd)
        {
            if (reader.Is("isolation"u8))
            {
                // Skips LEVEL, and then the first of two words.
                reader.Read();
                reader.Read();
                start = start with
                {
                    IsSerializable = reader.Is("serializable"u8),
                    IsRepeatable = reader.Is("repeatable"u8),
                };
                if (!start.IsSerializable)
                    reader.Read();
            }
            else if (reader.Is("read"u8))
            {
                reader.Read();
                start = start with { IsReadOnly = reader.Is("only"u8) };
            }
            else if (reader.Is("not"u8) || reader.Is("deferrable"u8))
            {
                start = start with { IsDeferrable = !reader.Skip("not"u8) };
            }
            else if (!reader.IsSymbol(','))
            {
                return null;
            }

            reader.Read();
        }

        while (reader.Kind == SqlTokenKind.Semicolon)
            reader.Read();
        return start;
    }
}
