using Dcp.Wire;

namespace Dcp.Server.Pools;

/// <summary>The response to one of dcp's own queries, as text.</summary>
/// <param name="readBatch">
/// Takes the rows of a long response as they arrive, so that they are never all in memory. If it returns false, the
/// remaining rows are dropped.
/// </param>
internal sealed class ServerQueryResult(Func<List<string?[]>, Task<bool>>? readBatch = null)
{
    private const int MaxBatchBytes = 256 * 1024;

    /// <summary>An estimate of the memory that a row needs apart from its text.</summary>
    private const int BytesPerRow = 256;

    private long _batchBytes;
    private bool _dropsRows;

    /// <summary>The server's error, or the reason why it cannot be used any more; null if there is none.</summary>
    internal ErrorFields? Error { get; set; }

    /// <summary>The number of columns; null if the query returns no rows.</summary>
    internal int? ColumnCount { get; private set; }

    /// <summary>The rows after the last batch, also those before an error.</summary>
    internal List<string?[]> Rows { get; } = [];

    /// <summary>The number of statements that have succeeded.</summary>
    internal int CompletedCount { get; set; }

    /// <summary>The message of the last RAISE INFO; null if there was none.</summary>
    internal string? Info { get; set; }

    /// <summary>The <see cref="Rows"/> have to be passed on before more are read.</summary>
    internal bool IsBatchFull => readBatch is not null && _batchBytes >= MaxBatchBytes;

    /// <summary>The <see cref="Rows"/> are only the end of the response.</summary>
    internal bool HasPassedBatch { get; private set; }

    /// <summary>The first value; null after an error or without rows.</summary>
    internal string? FirstValue => Error is null && Rows is [[var value, ..], ..] ? value : null;

    internal async Task PassBatchAsync()
    {
        _dropsRows = !await readBatch!(Rows);
        Rows.Clear();
        _batchBytes = 0;
        HasPassedBatch = true;
    }

    /// <summary>Adds a RowDescription or DataRow. False if it cannot be read.</summary>
    internal bool TryAdd(BackendCode code, ReadOnlySpan<byte> body)
    {
        if (code == BackendCode.DataRow)
        {
            if (!DataRowMessage.TryParse(body, out var row))
                return false;
            if (_dropsRows)
                return true;
            Rows.Add(row.ToStrings());
            _batchBytes += BytesPerRow + body.Length;
            return true;
        }

        if (!RowDescriptionMessage.TryParse(body, out var description))
            return false;
        ColumnCount = description.Count;
        return true;
    }
}
