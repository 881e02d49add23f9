using System.Diagnostics;
using Dcp.Workload.Connections;
using Dcp.Workload.Database;
using Npgsql;

namespace Dcp.Bench.Copy;

/// <summary>A table of a given size, and concurrent clients that copy it out or copy the same amount in.</summary>
internal sealed class CopyClients(
    ScratchPostgres postgres,
    int clientCount,
    int megabytes,
    CancellationToken cancellation
)
{
    private readonly byte[] _megabyteOfRows = CopyRows.CreateMegabyte();

    private long RowCount => (long)CopyRows.RowsPerMegabyte * megabytes;

    /// <exception cref="BenchException">The database rejected the login.</exception>
    internal async Task PrepareAsync()
    {
        await using var directClients = await OpenAsync(postgres.Port, 1);
        var connection = directClients.Connections[0];
        await connection.RunAsync(
            $"create unlogged table copied_out as select repeat('x', {CopyRows.TextBytes}) as line from generate_series(1, {RowCount})",
            cancellation
        );
        for (var client = 0; client < clientCount; client++)
            await connection.RunAsync($"create unlogged table {GetTableName(client)} (line text)", cancellation);
    }

    /// <returns>Time until the last client received all data.</returns>
    /// <exception cref="BenchException">A client got an error or the wrong number of bytes.</exception>
    internal Task<TimeSpan> CopyOutAsync(int port) => RunAllAsync(port, ReceiveRowsAsync);

    /// <summary>Each client copies into its own table.</summary>
    /// <returns>Time until the server confirmed the last COPY.</returns>
    /// <exception cref="BenchException">A client got an error, or a table has the wrong row count.</exception>
    internal async Task<TimeSpan> CopyInAsync(int port)
    {
        await using var directClients = await OpenAsync(postgres.Port, 1);
        var connection = directClients.Connections[0];
        for (var client = 0; client < clientCount; client++)
            await connection.RunAsync($"truncate {GetTableName(client)}", cancellation);
        var elapsed = await RunAllAsync(port, SendRowsAsync);
        for (var client = 0; client < clientCount; client++)
        {
            var rows = await connection.QueryScalarAsync<long>(
                $"select count(*) from {GetTableName(client)}",
                cancellation
            );
            if (rows != RowCount)
                throw new BenchException($"{GetTableName(client)} has {rows} rows, but {RowCount} were sent");
        }

        return elapsed;
    }

    private static string GetTableName(int client) => $"copied_in_{client}";

    private async Task<TimeSpan> RunAllAsync(int port, Func<NpgsqlConnection, int, Task> copyAsync)
    {
        await using var clients = await OpenAsync(port, clientCount);
        var startedAt = Stopwatch.GetTimestamp();
        try
        {
            await Task.WhenAll(
                clients.Connections.Select(
                    (connection, client) => Task.Run(() => copyAsync(connection, client), cancellation)
                )
            );
        }
        catch (NpgsqlException e)
        {
            throw new BenchException($"COPY failed: {e.Message}");
        }

        return Stopwatch.GetElapsedTime(startedAt);
    }

    private async Task ReceiveRowsAsync(NpgsqlConnection connection, int client)
    {
        var buffer = new byte[64 * 1024];
        long totalBytes = 0;
        await using var stream = await connection.BeginRawBinaryCopyAsync(
            "copy copied_out to stdout (format binary)",
            cancellation
        );
        for (int read; (read = await stream.ReadAsync(buffer, cancellation)) > 0; )
            totalBytes += read;
        var expectedBytes = CopyRows.Header.Length + (RowCount * CopyRows.RowBytes) + CopyRows.Trailer.Length;
        if (totalBytes != expectedBytes)
            throw new BenchException($"client {client} received {totalBytes} bytes, expected {expectedBytes}");
    }

    private async Task SendRowsAsync(NpgsqlConnection connection, int client)
    {
        await using var stream = await connection.BeginRawBinaryCopyAsync(
            $"copy {GetTableName(client)} from stdin (format binary)",
            cancellation
        );
        await stream.WriteAsync(CopyRows.Header, cancellation);
        for (var megabyte = 0; megabyte < megabytes; megabyte++)
            await stream.WriteAsync(_megabyteOfRows, cancellation);
        await stream.WriteAsync(CopyRows.Trailer, cancellation);
    }

    private Task<BenchClients> OpenAsync(int port, int connectionCount) =>
        BenchClients.OpenAsync(postgres, port, connectionCount, tls: false, cancellation);
}
