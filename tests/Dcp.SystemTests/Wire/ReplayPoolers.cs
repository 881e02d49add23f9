using Dcp.SystemTests.Support;
using Npgsql;

namespace Dcp.SystemTests.Wire;

/// <summary>
/// One pooler for each pool mode, a database for each, and one for direct connections. Scripts run one after another,
/// each on an empty schema, and reuse the servers of earlier scripts.
/// </summary>
public sealed class ReplayPoolers(PostgresFixture postgres) : IAsyncLifetime
{
    internal const string DirectMode = "direct";

    /// <summary>Transaction mode, with the messages of the client and of the server split at random places.</summary>
    internal const string SplitMode = "split";

    private readonly SharedTempDirectory _files = new();
    private readonly Dictionary<string, PoolerProcess> _poolers = [];
    private readonly Dictionary<string, string> _databases = [];
    private readonly Dictionary<string, NpgsqlConnection> _adminConnections = [];
    private readonly Dictionary<string, string> _directResponses = [];

    private SplittingRelay? _relay;

    public async ValueTask InitializeAsync()
    {
        // The same authentication rules as in the database.
        var hbaFile = _files["hba.conf"];
        await File.WriteAllLinesAsync(hbaFile, PostgresOptions.HbaByUser, TestContext.Current.CancellationToken);
        foreach (var mode in (string[])[DirectMode, SplitMode, .. WireScript.EveryMode])
        {
            _databases[mode] = await postgres.CreateDatabaseAsync();
            _adminConnections[mode] = await postgres.ConnectAsync(_databases[mode], Users.Admin);
            await _adminConnections[mode].ExecuteAsync("set client_min_messages = error");
            if (mode == DirectMode)
                continue;
            var config = PoolerConfig.For(
                postgres.Server,
                ("default_pool_size", mode == "session" ? 5 : 2),
                ("pool_mode", mode == SplitMode ? "transaction" : mode),
                ("ignore_startup_parameters", ""),
                ("auth_type", "hba"),
                ("auth_hba_file", hbaFile)
            );
            if (mode == SplitMode)
            {
                _relay = new SplittingRelay(postgres.Port);
                config.Databases["*"] = $"host=127.0.0.1 port={_relay.Port}";
            }

            _poolers[mode] = await DcpProcess.StartAsync(config);
        }
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var admin in _adminConnections.Values)
            await admin.DisposeAsync();
        foreach (var pooler in _poolers.Values)
            await pooler.DisposeAsync();
        await using var relay = _relay;
        _files.Dispose();
    }

    internal int GetPort(string mode) => mode == DirectMode ? postgres.Port : _poolers[mode].Port;

    /// <summary>Empties a mode's database, runs the setup SQL, and returns the database's name.</summary>
    internal async Task<string> ResetDatabaseAsync(string mode, string setupSql)
    {
        var admin = _adminConnections[mode];
        await admin.ExecuteAsync(
            "drop schema public cascade; create schema public; grant all on schema public to public"
        );
        if (setupSql.Length > 0)
            await admin.ExecuteAsync(setupSql);
        return _databases[mode];
    }

    /// <summary>Runs a script directly against the database once, and caches the response.</summary>
    internal async Task<string> GetDirectResponseAsync(string name, Func<Task<string>> run) =>
        _directResponses.TryGetValue(name, out var received) ? received : _directResponses[name] = await run();
}
