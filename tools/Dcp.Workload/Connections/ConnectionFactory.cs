using Dcp.Terminal;
using Dcp.Workload.Workloads;
using Npgsql;

namespace Dcp.Workload.Connections;

/// <summary>Opens connections to a URI's hosts, with round-robin balancing or failover. Thread-safe.</summary>
internal sealed class ConnectionFactory : IAsyncDisposable
{
    private readonly NpgsqlDataSource[] _sources;
    private readonly bool _isLoadBalanced;
    private readonly bool _preparesStatements;
    private int _lastHostIndex = -1;

    /// <param name="applicationName">Used unless the URI specifies one; null for none.</param>
    public ConnectionFactory(PostgresUri uri, string? applicationName, bool preparesStatements)
    {
        _sources =
        [
            .. uri.Hosts.Select(host => CreateDataSource(uri.Settings.ConnectionString, host, applicationName)),
        ];
        _isLoadBalanced = uri.IsLoadBalanced;
        _preparesStatements = preparesStatements;
    }

    public async Task<WorkloadConnection> OpenAsync(CancellationToken cancellation)
    {
        var firstHostIndex = _isLoadBalanced
            ? (int)((uint)Interlocked.Increment(ref _lastHostIndex) % _sources.Length)
            : 0;
        for (var attempt = 1; ; attempt++)
        {
            try
            {
                var source = _sources[(firstHostIndex + attempt - 1) % _sources.Length];
                return new WorkloadConnection(await source.OpenConnectionAsync(cancellation), _preparesStatements);
            }
            catch (NpgsqlException e) when (attempt < _sources.Length && e is not PostgresException)
            {
                // As in libpq, an unreachable host is skipped, but an error from a server is final.
            }
        }
    }

    /// <summary>Opens a first connection to check that the database is reachable.</summary>
    /// <exception cref="ExternalFailureException">Connecting failed. The message has the address and
    /// reason.</exception>
    public async Task<WorkloadConnection> OpenFirstAsync(PostgresUri uri, CancellationToken cancellation)
    {
        try
        {
            return await OpenAsync(cancellation);
        }
        catch (Exception e) when (DatabaseError.IsExpected(e))
        {
            throw new ExternalFailureException(
                $"cannot connect to {uri.WithoutPassword}: {DatabaseError.From(e).Describe()}",
                e
            );
        }
    }

    /// <summary>Runs an action on a single connection, before or after a run.</summary>
    /// <param name="workload">The workload to mention in the hint about a missing table; null for none.</param>
    /// <exception cref="ExternalFailureException">The database is unreachable or returned an error.</exception>
    public static async Task<T> WithConnectionAsync<T>(
        PostgresUri uri,
        string applicationName,
        string? workload,
        Func<NpgsqlConnection, ServerIdentity, Task<T>> action,
        CancellationToken cancellation
    )
    {
        await using ConnectionFactory factory = new(uri, applicationName, preparesStatements: false);
        await using var workloadConnection = await factory.OpenFirstAsync(uri, cancellation);
        var connection = workloadConnection.Connection;
        try
        {
            return await action(connection, await ServerIdentity.QueryAsync(connection, cancellation));
        }
        catch (PostgresException e)
        {
            var hint =
                workload is not null && e.SqlState == PostgresErrorCodes.UndefinedTable
                    ? WorkloadRegistry.HintForMissingTable(workload)
                    : "";
            throw new ExternalFailureException($"{e.MessageText} (SQLSTATE {e.SqlState}){hint}", e);
        }
        catch (Exception e) when (DatabaseError.IsExpected(e))
        {
            throw new ExternalFailureException($"{uri.WithoutPassword}: {DatabaseError.From(e).Message}", e);
        }
    }

    /// <inheritdoc cref="WithConnectionAsync{T}"/>
    public static Task WithConnectionAsync(
        PostgresUri uri,
        string applicationName,
        string? workload,
        Func<NpgsqlConnection, ServerIdentity, Task> action,
        CancellationToken cancellation
    ) =>
        WithConnectionAsync(
            uri,
            applicationName,
            workload,
            async (connection, server) =>
            {
                await action(connection, server);
                return true;
            },
            cancellation
        );

    public async ValueTask DisposeAsync()
    {
        foreach (var source in _sources)
            await source.DisposeAsync();
    }

    private static NpgsqlDataSource CreateDataSource(
        string connectionString,
        (string Host, int Port) host,
        string? applicationName
    )
    {
        NpgsqlSlimDataSourceBuilder builder = new(connectionString);
        (builder.ConnectionStringBuilder.Host, builder.ConnectionStringBuilder.Port) = host;
        builder.ConnectionStringBuilder.ApplicationName ??= applicationName;
        builder.EnableArrays();

        // Npgsql has the workloads' types built in. Without this setting, each worker would needlessly query the
        // catalog.
        builder.ConfigureTypeLoading(loading => loading.EnableTypeLoading(false));
        builder.EnableTransportSecurity();
        return builder.Build();
    }
}
