using Npgsql;

namespace Dcp.Workload.Connections;

/// <summary>Helpers for one-off commands and typed positional parameters.</summary>
internal static class CommandExtensions
{
    public static void SetParameter<T>(this NpgsqlBatchCommand batchCommand, int index, T value) =>
        ((NpgsqlParameter<T>)batchCommand.Parameters[index]).TypedValue = value;

    public static NpgsqlCommand SetParameter<T>(this NpgsqlCommand command, int index, T value)
    {
        ((NpgsqlParameter<T>)command.Parameters[index]).TypedValue = value;
        return command;
    }

    public static async Task RunAsync(
        this NpgsqlConnection connection,
        string sql,
        CancellationToken cancellation,
        params NpgsqlParameter[] parameters
    )
    {
        await using NpgsqlCommand command = new(sql, connection);
        command.Parameters.AddRange(parameters);
        await command.ExecuteNonQueryAsync(cancellation);
    }

    /// <summary>Returns the result's first value, or the default if it is missing or of another type.</summary>
    public static async Task<T?> QueryScalarAsync<T>(
        this NpgsqlConnection connection,
        string sql,
        CancellationToken cancellation
    )
    {
        await using NpgsqlCommand command = new(sql, connection);
        return await command.ExecuteScalarAsync(cancellation) is T value ? value : default;
    }

    public static async Task<List<T>> QueryRowsAsync<T>(
        this NpgsqlConnection connection,
        string sql,
        Func<NpgsqlDataReader, T> readRow,
        CancellationToken cancellation,
        params NpgsqlParameter[] parameters
    )
    {
        await using NpgsqlCommand command = new(sql, connection);
        command.Parameters.AddRange(parameters);
        return await command.QueryRowsAsync(readRow, cancellation);
    }

    public static async Task<List<T>> QueryRowsAsync<T>(
        this NpgsqlCommand command,
        Func<NpgsqlDataReader, T> readRow,
        CancellationToken cancellation
    )
    {
        await using var reader = await command.ExecuteReaderAsync(cancellation);
        List<T> rows = [];
        while (await reader.ReadAsync(cancellation))
            rows.Add(readRow(reader));
        return rows;
    }

    /// <summary>Returns the IDs in the result's first column.</summary>
    public static async Task<Guid[]> ReadIdsAsync(this NpgsqlCommand command, CancellationToken cancellation) =>
        [.. await command.QueryRowsAsync(row => row.GetGuid(0), cancellation)];
}
