using Dcp.Wire;

namespace Dcp.Server.Pools;

/// <summary>The response to one of dcp's own queries, as text.</summary>
internal sealed class ServerQueryResult
{
    /// <summary>The server's error, or the reason why it cannot be used any more; null if there is none.</summary>
    internal ErrorFields? Error { get; set; }

    /// <summary>The number of columns; null if the query returns no rows.</summary>
    internal int? ColumnCount { get; private set; }

    /// <summary>The rows, also those before an error.</summary>
    internal List<string?[]> Rows { get; } = [];

    /// <summary>The number of statements that have succeeded.</summary>
    internal int CompletedCount { get; set; }

    /// <summary>The message of the last RAISE INFO; null if there was none.</summary>
    internal string? Info { get; set; }

    /// <summary>The size of the rows.</summary>
    internal int ByteCount { get; private set; }

    /// <summary>The first value; null after an error or without rows.</summary>
    internal string? FirstValue => Error is null && Rows is [[var value, ..], ..] ? value : null;

    /// <summary>Adds a RowDescription or DataRow. False if it cannot be read.</summary>
    internal bool TryAdd(BackendCode code, ReadOnlySpan<byte> body)
    {
        if (code == BackendCode.DataRow)
        {
            if (!DataRowMessage.TryParse(body, out var row))
                return false;
            Rows.Add(row.ToStrings());
            ByteCount = (int)Math.Min(int.MaxValue, (long)ByteCount + body.Length);
            return true;
        }

        if (!RowDescriptionMessage.TryParse(body, out var description))
            return false;
        ColumnCount = description.Count;
        return true;
    }
}
