using Dcp.Workload.Database;
using Npgsql;

namespace Dcp.Bench;

/// <summary>A group of logged-in clients. Disposing it disconnects them all.</summary>
internal sealed class BenchClients : IAsyncDisposable
{
    private const int MaxConcurrentLogins = 32;

    private readonly NpgsqlDataSource _source;

    private BenchClients(NpgsqlDataSource source, int count)
    {
        _source = source;
        Connections = [.. Enumerable.Range(0, count).Select(_ => source.CreateConnection())];
    }

    internal IReadOnlyList<NpgsqlConnection> Connections { get; }

    /// <exception cref="BenchException">A client could not log in.</exception>
    internal static async Task<BenchClients> OpenAsync(
        ScratchPostgres postgres,
        int port,
        int count,
        bool tls,
        CancellationToken cancellation
    )
    {
        NpgsqlConnectionStringBuilder connectionSettings = new()
        {
            Host = postgres.Host,
            Port = port,
            Username = postgres.User,
            Password = postgres.UserPassword,
            Database = postgres.Database,
            Pooling = false,
            Timeout = 60,
            CommandTimeout = 0,
            SslMode = tls ? SslMode.Require : SslMode.Disable,
        };
        NpgsqlSlimDataSourceBuilder builder = new(connectionSettings.ConnectionString);
        builder.EnableTransportSecurity();

        // By default Npgsql queries the type catalog, which these clients do not need.
        builder.ConfigureTypeLoading(types => types.EnableTypeLoading(false));
        BenchClients clients = new(builder.Build(), count);
        try
        {
            await Parallel.ForEachAsync(
                clients.Connections,
                new ParallelOptions { MaxDegreeOfParallelism = MaxConcurrentLogins, CancellationToken = cancellation },
                async (connection, stop) => await connection.OpenAsync(stop)
            );
            return clients;
        }
        catch (NpgsqlException e)
        {
            await clients.DisposeAsync();
            throw new BenchException($"a client could not log in: {e.Message}");
        }
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var connection in Connections)
            await connection.DisposeAsync();
        await _source.DisposeAsync();
    }
}
