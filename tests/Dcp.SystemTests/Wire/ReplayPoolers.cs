using Dcp.SystemTests.Support;
using Npgsql;

namespace Dcp.SystemTests.Wire;

/// <summary>
/// One pooler for each pool mode, and a database for each and one that is asked directly. Scripts come one after
/// another, each to an empty schema; in the pools they find the servers that others have left.
/// </summary>
public sealed class ReplayPoolers(PostgresFixture postgres) : IAsyncLifetime
{
    internal const string Direct = "direct";

    /// <summary>Transaction mode, with the messages of the client and of the server split at random places.</summary>
    internal const string Split = "split";

    private readonly SharedTempDirectory _files = new();
    private readonly Dictionary<string, PoolerProcess> _poolers = [];
    private readonly Dictionary<string, string> _databases = [];
    private readonly Dictionary<string, NpgsqlConnection> _admins = [];
    private readonly Dictionary<string, string> _directResponses = [];

    private SplittingRelay? _relay;

    public async ValueTask InitializeAsync()
    {
        // The same authentication rules as in the database.
        var rules = _files["hba.conf"];
        await File.WriteAllLinesAsync(rules, PostgresOptions.HbaByUser, TestContext.Current.CancellationToken);
        foreach (var mode in (string[])[Direct, Split, .. WireScript.EveryMode])
        {
            _databases[mode] = await postgres.CreateDatabaseAsync();
            _admins[mode] = await postgres.ConnectAsync(_databases[mode], Users.Admin);
            await _admins[mode].ExecuteAsync("set client_min_messages = error");
            if (mode == Direct)
                continue;
            var config = PoolerConfig.For(
                postgres.Server,
                ("default_pool_size", mode == "session" ? 5 : 2),
                ("pool_mode", mode == Split ? "transaction" : mode),
                ("ignore_startup_parameters", ""),
                ("auth_type", "hba"),
                ("auth_hba_file", rules)
            );
            if (mode == Split)
            {
                _relay = new SplittingRelay(postgres.Port);
                config.Databases["*"] = $"host=127.0.0.1 port={_relay.Port}";
            }

            _poolers[mode] = await DcpProcess.StartAsync(config);
        }
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var admin in _admins.Values)
            await admin.DisposeAsync();
        foreach (var pooler in _poolers.Values)
            await pooler.DisposeAsync();
        await using var relay = _relay;
        _files.Dispose();
    }

    internal int GetPort(string mode) => mode == Direct ? postgres.Port : _poolers[mode].Port;

    /// <summary>The database of a mode, without the tables that the script before has made.</summary>
    internal async Task<string> EmptyDatabaseAsync(string mode, string before)
    {
        var admin = _admins[mode];
        await admin.ExecuteAsync(
            "drop schema public cascade; create schema public; grant all on schema public to public"
        );
        if (before.Length > 0)
            await admin.ExecuteAsync(before);
        return _databases[mode];
    }

    /// <summary>Runs what asks the database itself only once.</summary>
    internal async Task<string> GetDirectResponseAsync(string name, Func<Task<string>> run) =>
        _directResponses.TryGetValue(name, out var received) ? received : _directResponses[name] = await run();
}
