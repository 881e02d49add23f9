using System.Diagnostics;
using Dcp.SystemTests.Support;
using Npgsql;

namespace Dcp.SystemTests.Runbook;

/// <summary>Follows "Revoke access" in the runbook for anna, while ben keeps working.</summary>
public sealed class RevokeAccessTests(ITestOutputHelper output)
{
    private const string Heading = "Revoke access";
    private const string NewPassword = "change-me";
    private const string Sleep = "select pg_sleep(600)";

    private static readonly string[] s_entries = ["app", "shared"];

    private readonly List<NpgsqlConnection> _annaClients = [];
    private readonly List<Task> _annaStatements = [];
    private readonly List<NpgsqlConnection> _benClients = [];
    private readonly Dictionary<NpgsqlConnection, List<string>> _benNotifications = [];

    [Theory]
    [InlineData(AccessMethod.UserList, false)]
    [InlineData(AccessMethod.UserList, true)]
    [InlineData(AccessMethod.AuthQuery, false)]
    [InlineData(AccessMethod.AuthQuery, true)]
    [InlineData(AccessMethod.Passthrough, false)]
    [InlineData(AccessMethod.Passthrough, true)]
    [InlineData(AccessMethod.Ldap, false)]
    [InlineData(AccessMethod.Ldap, true)]
    [InlineData(AccessMethod.Certificate, false)]
    public async Task The_user_can_run_no_statement_on_any_process_and_others_see_no_error(
        AccessMethod method,
        bool isLeak
    )
    {
        await using AccessSite site = new(method);
        await site.StartAsync();
        var old = site.Keep(await DcpProcess.StartAsync(site.Config));
        await AddClientsAsync(site.Admin, s_entries, (entry, user) => site.ConnectAsync(old, entry, user));
        PoolerProcess[] poolers =
        [
            site.Keep(await DcpProcess.TakeOverAsync(site.Config, old)),
            site.Keep(await DcpProcess.StartAsync(site.Config)),
        ];
        foreach (var pooler in poolers)
            await AddClientsAsync(site.Admin, s_entries, (entry, user) => site.ConnectAsync(pooler, entry, user));

        await KeepBenWorkingAsync(site.Database, async () =>
        {
            await site.Admin.ExecuteAsync(GetSql(isLeak ? 1 : 0));
            var change = isLeak ? $"modify\nreplace: userPassword\nuserPassword: {NewPassword}" : "delete";
            await (
                site.Slapd?.ModifyAsync($"dn: cn=anna,{SlapdProcess.BaseDn}\nchangetype: {change}")
                ?? Task.CompletedTask
            );
            if (site.Config.Userlist.Remove("anna"))
            {
                if (isLeak)
                    site.Config.Userlist["anna"] = NewPassword;
                foreach (var pooler in poolers)
                    await RunAsync(pooler.Directory, GetScript(0), () => pooler.RewriteAsync(site.Config));
            }

            var stopwatch = Stopwatch.StartNew();
            await Task.WhenAll(poolers.Select(pooler => RunAsync(pooler.Directory, GetScript(1))));
            await AssertAnnaIsDisconnectedAsync(site.Admin);
            output.WriteLine(
                $"{method}, leak {isLeak}: {_annaClients.Count} clients ended in {stopwatch.Elapsed.TotalSeconds:0.00} s"
            );
            await site.Admin.ExecuteAsync(GetSql(2));
        });

        Assert.False(old.HasExited);
        foreach (var pooler in poolers)
        {
            Assert.Equal("", await pooler.ReadProblemsAsync("login|"));
            foreach (var entry in s_entries)
            {
                Assert.False(await site.AdmitsAnnaAsync(pooler, entry));
                if (isLeak)
                    Assert.Equal(
                        "1",
                        await (await site.ConnectAsync(pooler, entry, "anna", NewPassword)).ScalarAsync("select 1")
                    );
            }
        }
    }

    [Fact]
    public async Task One_command_reaches_all_nodes_of_a_cluster()
    {
        await ClusterHosts.SkipIfUnsupportedAsync();
        await using AccessSite site = new(AccessMethod.UserList);
        await site.StartAsync();
        var hosts = site.Keep(await ClusterHosts.StartAsync(2));
        PoolerConfig config = new();
        config.Databases["app"] = $"host={site.Database.SocketDirectory} port={site.Database.Port}";
        config.Userlist["anna"] = config.Userlist["ben"] = Users.Password;
        ClusterPooler[] nodes =
        [
            site.Keep(await ClusterPooler.StartAsync(hosts, 1, config, hosts.ClusterSection)),
            site.Keep(await ClusterPooler.StartAsync(hosts, 2, config, hosts.ClusterSection)),
        ];
        foreach (var node in nodes)
        {
            await node.WaitForConsoleAsync("SHOW NODES", rows => rows.Contains("|member", StringComparison.Ordinal));
            await AddClientsAsync(site.Admin, ["app"], async (entry, user) =>
                site.Keep(await node.ConnectAsync(entry, user))
            );
        }

        await KeepBenWorkingAsync(site.Database, async () =>
        {
            await site.Admin.ExecuteAsync(GetSql(0));
            await RunAsync(nodes[0].Directory, OperatedSite.GetSample("cluster-runbook.md", Heading).Text);
            await AssertAnnaIsDisconnectedAsync(site.Admin);
            await site.Admin.ExecuteAsync(GetSql(2));
        });

        foreach (var node in nodes)
            await Assert.ThrowsAsync<PostgresException>(() => node.ConnectAsync("app", "anna"));
    }

    /// <summary>The table in security.md. The last value says whether a new client still logs in.</summary>
    [Theory]
    [InlineData(AccessMethod.UserList, "yes yes yes yes")]
    [InlineData(AccessMethod.Certificate, "yes yes yes yes")]
    [InlineData(AccessMethod.Ldap, "yes yes yes yes")]
    [InlineData(AccessMethod.AuthQuery, "no no no yes")]
    [InlineData(AccessMethod.Passthrough, "no no no no")]
    public async Task A_change_in_the_database_alone_disconnects_no_client(AccessMethod method, string admitsNewClients)
    {
        await using AccessSite site = new(method);
        await site.StartAsync();
        site.Config.Settings["auth_passthrough_ttl"] = "1";
        var pooler = site.Keep(await DcpProcess.StartAsync(site.Config));
        var secret = await site.Admin.ScalarAsync("select rolpassword from pg_authid where rolname = 'anna'");
        string[] changes =
        [
            "alter role anna nologin",
            $"alter role anna password '{NewPassword}'",
            "alter role anna valid until '2000-01-01'",
            "revoke connect on database app from public",
        ];
        foreach (var (change, isAdmitted) in changes.Zip(admitsNewClients.Split(' ')))
        {
            await site.Admin.ExecuteAsync($"alter role anna login password '{secret}' valid until 'infinity'");
            (await pooler.ConsoleAsync("KILL_USER anna")).EnsureSuccess();
            await using var client = await site.ConnectAsync(pooler, "app", "anna");
            await using var second = await site.ConnectAsync(pooler, "app", "anna");
            await OpenTwoServersAsync(client, second);

            await site.Admin.ExecuteAsync(change);

            if (method == AccessMethod.Passthrough)
                await Delay.ElapseAsync(TimeSpan.FromSeconds(1));
            Assert.Equal((change, isAdmitted == "yes"), (change, await site.AdmitsAnnaAsync(pooler, "app")));
            Assert.Equal("1", await client.ScalarAsync("select 1"));
        }
    }

    [Fact]
    public async Task A_refused_login_closes_no_server_of_the_pool()
    {
        await using AccessSite site = new(AccessMethod.UserList);
        await site.StartAsync();
        site.Config.Settings["default_pool_size"] = "1";
        var pooler = site.Keep(await DcpProcess.StartAsync(site.Config));
        var (holder, other) = (
            await site.ConnectAsync(pooler, "app", "anna"),
            await site.ConnectAsync(pooler, "app", "anna")
        );
        await holder.ExecuteAsync("begin");
        const string processQuery = "select pid from pg_stat_activity where usename = 'anna'";
        var processId = await site.Admin.ScalarAsync(processQuery);
        await site.Admin.ExecuteAsync(GetSql(0));
        (await pooler.ConsoleAsync("SET default_pool_size = 2")).EnsureSuccess();

        var waiting = other.ScalarAsync("select 1");
        await pooler.WaitForProblemAsync("login|");
        await holder.ExecuteAsync("commit");
        await Task.WhenAny(waiting);

        Assert.Equal("1", await holder.ScalarAsync("select 1"));
        Assert.Equal(processId, await site.Admin.ScalarAsync(processQuery));
    }

    private static string GetSql(int block) => OperatedSite.GetSample("runbook.md", Heading, "sql", block).Text;

    private static string GetScript(int block) => OperatedSite.GetSample("runbook.md", Heading, block: block).Text;

    private static async Task OpenTwoServersAsync(NpgsqlConnection first, NpgsqlConnection second)
    {
        await first.ExecuteAsync("begin");
        await second.ExecuteAsync("select 1");
        await first.ExecuteAsync("commit");
    }

    /// <summary>Runs commands of the manual on the pooler whose files are in this directory.</summary>
    /// <param name="edit">Stands for the editor.</param>
    private static async Task RunAsync(string directory, string script, Func<Task>? edit = null)
    {
        await (edit?.Invoke() ?? Task.CompletedTask);
        const string prelude = """
            set -e
            editor() { test -f "$SITE/${1#/etc/dcp/}"; }
            dcp() { "$DCP" "$1" --config "$SITE/pooler.ini" "${@:2}"; }

            """;
        Dictionary<string, string> environment = new()
        {
            ["SITE"] = directory,
            ["DCP"] = await DcpBinary.GetPathAsync(),
        };
        (await Tool.RunAsync("bash", ["-c", prelude + script], environment: environment)).EnsureSuccess();
    }

    /// <summary>anna listens first, so that the shared LISTEN connection has her role.</summary>
    private async Task AddClientsAsync(
        NpgsqlConnection admin,
        string[] entries,
        Func<string, string, Task<NpgsqlConnection>> connect
    )
    {
        foreach (var entry in entries)
        {
            foreach (var (user, clients) in new[] { ("anna", _annaClients), ("ben", _benClients) })
            {
                foreach (var sql in (string[])["select 1", "create temp table work (n int)", "begin", "listen jobs"])
                {
                    clients.Add(await connect(entry, user));
                    await clients[^1].ExecuteAsync(sql);

                    // This waits for the handover that follows a LISTEN.
                    await clients[^1].ExecuteAsync("select 1");
                }
            }

            var payloads = _benNotifications[_benClients[^1]] = [];
            _benClients[^1].Notification += (_, notification) => payloads.Add(notification.Payload);
            _annaClients.Add(await connect(entry, "anna"));
            _annaStatements.Add(SleepAsync(_annaClients[^1]));
        }

        await Eventually.EqualAsync($"{_annaStatements.Count}", () => CountSleepersAsync(admin));
    }

    private static async Task SleepAsync(NpgsqlConnection client)
    {
        await using NpgsqlCommand command = new(Sleep, client) { CommandTimeout = 0 };
        await command.ExecuteNonQueryAsync(TestContext.Current.CancellationToken);
    }

    private static Task<string?> CountSleepersAsync(NpgsqlConnection admin) =>
        admin.ScalarAsync($"select count(*) from pg_stat_activity where query = '{Sleep}' and state = 'active'");

    private async Task AssertAnnaIsDisconnectedAsync(NpgsqlConnection admin)
    {
        foreach (var statement in _annaStatements)
            await Assert.ThrowsAnyAsync<NpgsqlException>(() => statement.WaitAsync(Tool.DefaultTimeout));
        foreach (var client in _annaClients.Where(client => client.State == System.Data.ConnectionState.Open))
            await Assert.ThrowsAnyAsync<NpgsqlException>(() => client.ScalarAsync("select 1"));
        await Eventually.EqualAsync("0", () => CountSleepersAsync(admin));
        await Eventually.EqualAsync("0", () =>
            admin.ScalarAsync("select count(*) from pg_stat_activity where usename = 'anna'")
        );
    }

    /// <summary>Sends queries and notifications before, during and after the steps. None may fail or be lost.</summary>
    private async Task KeepBenWorkingAsync(PostgresServer database, Func<Task> runSteps)
    {
        await using var sender = await database.ConnectAsync("app", Users.Admin);
        List<string> sent = [];
        await WorkAsync();
        var steps = runSteps();
        while (!steps.IsCompleted)
            await WorkAsync();
        await steps;
        await WorkAsync();
        foreach (var (listener, payloads) in _benNotifications)
        {
            while (payloads.Count < sent.Count)
                Assert.True(await listener.WaitAsync(Tool.DefaultTimeout, TestContext.Current.CancellationToken));
            Assert.Equal(sent, payloads);
        }

        async Task WorkAsync()
        {
            foreach (var client in _benClients)
            {
                sent.Add($"{sent.Count}");
                await sender.ExecuteAsync($"notify jobs, '{sent[^1]}'");
                Assert.Equal("1", await client.ScalarAsync("select 1"));
                await Delay.PaceAsync(5);
            }
        }
    }
}
