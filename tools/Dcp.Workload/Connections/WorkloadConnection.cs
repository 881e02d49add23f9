using Npgsql;

namespace Dcp.Workload.Connections;

/// <summary>
/// A client's connection with its commands. With prepared statements, each command is prepared at its first use.
/// Without them, the server parses it at each execution (as an unnamed statement), which works with every pooler. Used
/// by one task at a time.
/// </summary>
internal sealed class WorkloadConnection(NpgsqlConnection connection, bool preparesStatements) : IAsyncDisposable
{
    private readonly Dictionary<Statement, NpgsqlCommand> _commands = [];
    private readonly Dictionary<IReadOnlyList<Statement>, NpgsqlBatch> _batches = [];

    public NpgsqlConnection Connection => connection;

    /// <summary>The command for a statement. The caller sets its parameters before each execution.</summary>
    public ValueTask<NpgsqlCommand> GetCommandAsync(Statement statement, CancellationToken cancellation) =>
        _commands.TryGetValue(statement, out var cached) ? new(cached) : AddCommandAsync(statement, cancellation);

    /// <summary>
    /// The batch that pipelines these statements, cached by the list's identity. The caller sets its parameters.
    /// </summary>
    public async ValueTask<NpgsqlBatch> GetBatchAsync(
        IReadOnlyList<Statement> statements,
        CancellationToken cancellation
    )
    {
        if (_batches.TryGetValue(statements, out var cached))
            return cached;

        NpgsqlBatch batch = new(connection);
        foreach (var statement in statements)
            batch.BatchCommands.Add(statement.CreateBatchCommand());
        if (preparesStatements)
            await batch.PrepareAsync(cancellation);
        _batches.Add(statements, batch);
        return batch;
    }

    public async ValueTask DisposeAsync()
    {
        // Closing the connection also drops its prepared statements, so the commands need no disposal.
        _commands.Clear();
        _batches.Clear();
        await connection.DisposeAsync();
    }

    private async ValueTask<NpgsqlCommand> AddCommandAsync(Statement statement, CancellationToken cancellation)
    {
        var command = statement.CreateCommand(connection);
        if (preparesStatements)
            await command.PrepareAsync(cancellation);
        _commands.Add(statement, command);
        return command;
    }
}
