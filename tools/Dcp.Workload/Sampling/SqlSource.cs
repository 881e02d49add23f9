using System.Data;
using System.Data.Common;
using Dcp.Workload.Connections;
using Dcp.Workload.Database;
using Npgsql;

namespace Dcp.Workload.Sampling;

/// <summary>A source with a dedicated connection, which it reopens after a failure.</summary>
internal abstract class SqlSource(ConnectionFactory connections) : ISampleSource
{
    private NpgsqlConnection? _connection;

    public async Task ReadAsync(IDictionary<string, double> metrics, CancellationToken cancellation)
    {
        try
        {
            await ReadAsync(await GetConnectionAsync(cancellation), metrics, cancellation);
        }
        catch (DbException)
        {
            await CloseAsync();
            throw;
        }
    }

    public async Task FinishAsync(CancellationToken cancellation) =>
        await FinishAsync(await GetConnectionAsync(cancellation), cancellation);

    public async ValueTask DisposeAsync()
    {
        await CloseAsync();
        await connections.DisposeAsync();
    }

    public string DescribeError(Exception exception)
    {
        var grant = exception is PostgresException { SqlState: PostgresErrorCodes.InsufficientPrivilege }
            ? $" Run {GetGrant(SqlName.Quote(connections.User))}."
            : "";
        return $"{Subject} could not be read: {exception.Message.Split('\n')[0].TrimEnd('.')}.{grant}";
    }

    /// <summary>The data of this source, as the beginning of a sentence.</summary>
    protected abstract string Subject { get; }

    /// <summary>The statement that lets a user read this source.</summary>
    protected abstract string GetGrant(string user);

    /// <summary>Called once for each new connection.</summary>
    protected virtual Task OnOpenedAsync(NpgsqlConnection connection, CancellationToken cancellation) =>
        Task.CompletedTask;

    protected abstract Task ReadAsync(
        NpgsqlConnection connection,
        IDictionary<string, double> metrics,
        CancellationToken cancellation
    );

    /// <summary>Takes the final reading. Called once.</summary>
    protected virtual Task FinishAsync(NpgsqlConnection connection, CancellationToken cancellation) =>
        Task.CompletedTask;

    /// <summary>The end of sampling cancels a reading, which can break the connection before the final one.</summary>
    private async Task<NpgsqlConnection> GetConnectionAsync(CancellationToken cancellation)
    {
        if (_connection is { State: ConnectionState.Open })
            return _connection;
        await CloseAsync();
        _connection = (await connections.OpenAsync(cancellation)).Connection;
        await OnOpenedAsync(_connection, cancellation);
        return _connection;
    }

    private async Task CloseAsync()
    {
        if (_connection is null)
            return;
        await _connection.DisposeAsync();
        _connection = null;
    }
}
