using Dcp.SystemTests.Support;

namespace Dcp.SystemTests.Isolation;

/// <summary>
/// One pooler whose clients share one server, and two databases that are alike: one behind the pooler, one for the
/// twins that are connected directly.
/// </summary>
public sealed class IsolationStage(PostgresFixture postgres) : IAsyncLifetime
{
    /// <summary>Clients that stay, and that meet what others have left.</summary>
    private const int Residents = 4;

    private readonly Dictionary<string, List<Twins>> _residents = [];
    private readonly Dictionary<string, Look> _fresh = [];
    private readonly Dictionary<string, Stack<RawClient>> _kept = [];
    private string _pooled = "";
    private string _direct = "";
    private PoolerProcess? _pooler;
    private RawClient? _console;
    private IsolationStage? _quiet;
    private int _findings;

    /// <summary>The shop lacks <see cref="Shop.Nameless"/>.</summary>
    private bool _isQuiet;

    /// <summary>Number of custom settings with a fresh name so far.</summary>
    public int Names { get; private set; }

    /// <summary>The end of the pooler's log.</summary>
    internal string LastWords =>
        string.Join('\n', (_pooler?.Log ?? "").TrimEnd().Split('\n').TakeLast(6).Select(line => $"    {line}"));

    public async ValueTask InitializeAsync()
    {
        _direct = await postgres.CreateDatabaseAsync();
        await using (var admin = await postgres.ConnectAsync(_direct, Users.Admin))
        {
            await admin.ExecuteAsync(_isQuiet ? Shop.Schema : Shop.Roles(Users.Trust) + Shop.Schema + Shop.Nameless);
        }

        // A copy, so that both have the same numbers for everything.
        _pooled = $"{_direct}_pooled";
        await using (var admin = await postgres.ConnectAsync("postgres", Users.Admin))
            await admin.ExecuteAsync($"create database {_pooled} template {_direct}");
        foreach (var database in (string[])[_pooled, _direct])
            await ChangeDirectlyAsync($"grant create on database {database} to public");
        foreach (var user in (string[])[Users.Admin, Users.Trust])
        {
            using var client = await RawClient.LogInAsync(postgres.Port, _direct, user);
            _fresh[user] = await Look.TakeAsync(client, 0);
        }

        if (Through.IsNothing)
            return;

        _pooler = await DcpProcess.StartAsync(
            PoolerConfig.For(
                postgres.Server,
                ("pool_mode", Through.PoolMode),
                ("default_pool_size", Through.PoolSize(1)),
                ("query_wait_timeout", 20),
                (PoolerConfig.AuditDelay, 0),
                ("ignore_startup_parameters", "")
            )
        );
        _console = await RawClient.LogInAsync(_pooler.Port, "pgbouncer", Users.Admin);
    }

    public async ValueTask DisposeAsync()
    {
        await using var quiet = _quiet;
        foreach (var twins in _residents.Values.SelectMany(all => all))
            await twins.DisposeAsync();
        foreach (var client in _kept.Values.SelectMany(all => all))
            client.Dispose();
        _console?.Dispose();
        if (_pooler is not null)
            await _pooler.DisposeAsync();
    }

    /// <summary>The stage for a way: if possible, one on which plain statements count as harmless.</summary>
    internal async Task<IsolationStage> ForAsync(Way way)
    {
        if (way.IsNameless)
            return this;
        if (_quiet is null)
        {
            _quiet = new(postgres) { _isQuiet = true };
            await _quiet.InitializeAsync();
        }

        await _quiet.WaitForTrustAsync();
        return _quiet;
    }

    /// <summary>Waits until the pooler has read the catalogue, so that a plain query costs no question.</summary>
    private async Task WaitForTrustAsync()
    {
        if (_console is null)
            return;
        using var client = await NewcomerAsync(Users.Trust);
        for (var tries = 0; ; tries++)
        {
            var before = await _console.AskAsync("SHOW STATE_CAUSES");
            // The second query waits for the question after the first one.
            await client.AskAsync("select id as probe from orders");
            await client.AskAsync("select id as probe from orders");
            var after = await _console.AskAsync("SHOW STATE_CAUSES");
            if (!after.Except(before).Any(line => line.Contains("probe", StringComparison.Ordinal)))
                return;
            Assert.True(tries < 600, $"The pooler doubts a plain query:\n{string.Join('\n', after)}");
            await Task.Delay(100, TestContext.Current.CancellationToken);
        }
    }

    /// <summary>The audit's findings since the last call. It cleans what it finds, so no client may see that.</summary>
    internal string[] TakeFindings()
    {
        var all = (_pooler?.Log ?? "").Split('\n');
        string[] found =
        [
            .. all.Where(line => line.Contains("the audit found", StringComparison.Ordinal)).Skip(_findings),
        ];
        _findings += found.Length;
        return found;
    }

    internal string FreshName() => $"app.fresh{++Names}";

    /// <summary>A new client without a twin; its expected state is <see cref="Fresh"/>.</summary>
    internal Task<RawClient> NewcomerAsync(string user) =>
        RawClient.LogInAsync(_pooler?.Port ?? postgres.Port, _pooled, user);

    internal async Task<Twins> ConnectAsync(string user, params KeyValuePair<string, string>[] startup)
    {
        var key = $"{user} {string.Join(' ', startup)}";
        if (!_kept.TryGetValue(key, out var kept))
            _kept[key] = kept = [];
        return new(
            await RawClient.LogInAsync(_pooler?.Port ?? postgres.Port, _pooled, user, startup),
            kept.TryPop(out var direct) ? direct : await RawClient.LogInAsync(postgres.Port, _direct, user, startup),
            kept.Push
        );
    }

    /// <summary>An existing client; some of them have changed their settings.</summary>
    internal async Task<Twins> ResidentAsync(string user, int number)
    {
        if (!_residents.TryGetValue(user, out var all))
        {
            _residents[user] = all = [];
            for (var i = 0; i < Residents; i++)
                all.Add(
                    await ConnectAsync(
                        user,
                        i == 1
                            ?
                            [
                                new("options", "-c work_mem=6MB -c app.tenant=resident"),
                                new("application_name", "resident"),
                            ]
                            : []
                    )
                );
            await all[2].TellAsync(Request.Query("set statement_timeout = '55555'"));
            await all[2].TellAsync(Request.Query("set timezone = 'Europe/Oslo'"));
        }

        return all[number % Residents];
    }

    /// <summary>Changes both databases, past the pooler.</summary>
    internal async Task ChangeDirectlyAsync(string sql)
    {
        foreach (var database in (string[])[_pooled, _direct])
        {
            await using var admin = await postgres.ConnectAsync(database, Users.Admin);
            await admin.ExecuteAsync(sql);
        }
    }

    /// <summary>The session state directly after a login to the database itself.</summary>
    internal Look Fresh(string user) => _fresh[user];

    /// <summary>A client keeps the server, because it has left state there that cannot be moved.</summary>
    internal async Task<bool> IsPinnedAsync() => _console is not null && await IsPinnedAsync(_console);

    internal static async Task<bool> IsPinnedAsync(RawClient console) =>
        (await console.AskAsync("SHOW CLIENTS")).Any(line =>
            !line.EndsWith('|') && !line.EndsWith("|NULL", StringComparison.Ordinal)
        );

    /// <summary>After a difference nothing on the server can be trusted: the next case gets another one.</summary>
    internal async Task StartAnewAsync()
    {
        foreach (var twins in _residents.Values.SelectMany(all => all))
            await twins.DisposeAsync();
        _residents.Clear();
        if (_console is not null)
            await _console.AskAsync("RECONNECT");
    }
}
