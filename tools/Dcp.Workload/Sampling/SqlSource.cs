using System.Data.Common;
using Dcp.Workload.Connections;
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
            if (_connection is null)
            {
                _connection = (await connections.OpenAsync(cancellation)).Connection;
                await OnOpenedAsync(_connection, cancellation);
            }

            await ReadAsync(_connection, metrics, cancellation);
        }
        catch (DbException)
        {
            await CloseAsync();
            throw;
        }
    }

    public async Task FinishAsync(CancellationToken cancellation)
    {
        if (_connection is not null)
            await FinishAsync(_connection, cancellation);
    }

    public async ValueTask DisposeAsync()
    {
        await CloseAsync();
        await connections.DisposeAsync();
    }

    /// <summary>Called once for each new connection.</summary>
    protected virtual Task OnOpenedAsync(NpgsqlConnection connection, CancellationToken cancellation) =>
        Task.CompletedTask;

    protected abstract Task ReadAsync(
        NpgsqlConnection connection,
        IDictionary<string, double> metrics,
        CancellationToken cancellation
    );

    /// <summary>Takes the final reading. Called once, and only if the connection is still open.</summary>
    protected virtual Task FinishAsync(NpgsqlConnection connection, CancellationToken cancellation) =>
        Task.CompletedTask;

    private async Task CloseAsync()
    {
        if (_connection is null)
            return;
        await _connection.DisposeAsync();
        _connection = null;
    }
}
