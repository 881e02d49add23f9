using System.Text.RegularExpressions;
using Dcp.SystemTests.Support;

namespace Dcp.SystemTests.Pooler;

/// <summary>Compares the database's log of the same clients through PgBouncer and with its defaults.</summary>
public sealed partial class PgBouncerModeTests
{
    private const string LastStatement = "select 'last';";

    private static readonly Dictionary<string, string> s_logging = new()
    {
        ["log_statement"] = "all",
        ["log_connections"] = "on",
        ["log_line_prefix"] = "%d:",
    };

    /// <summary>Each is one client. They are in lower case, unlike the poolers' own statements.</summary>
    private static readonly string[] s_scripts =
    [
        """
            set work_mem = '8MB';
            create temp table scratch (id serial);
            insert into scratch default values;
            select lastval(), pg_advisory_lock(1), set_config('app.tenant', '7', false);
            listen jobs;
            prepare one as select 1;
            declare held cursor with hold for select 1;
            do $$ begin execute 'set lock_timeout = 5000'; end $$;
            """,
        "select count(*) from pg_prepared_statements;",
        "begin; select 'abandoned';",
    ];

    /// <summary>Each is one client, whose startup parameters differ from those of the one before it.</summary>
    private static readonly string[] s_startupParameters =
    [
        "application_name=web",
        @"application_name='o\'clock'",
        "application_name=web client_encoding=LATIN1",
        "application_name=web client_encoding=LATIN2",
    ];

    /// <remarks>In session pooling, dcp restores startup parameters after RESET ALL, as documented.</remarks>
    [Theory]
    [InlineData("transaction", "reset all; select 1; discard all; select 2;")]
    [InlineData("session", "reset work_mem; select 1;")]
    public async Task The_database_sees_the_same_logins_and_statements_as_through_PgBouncer(
        string poolMode,
        string resets
    )
    {
        await using var server = await PostgresServer.StartAsync(
            new() { Databases = ["peer", "ours"], Settings = s_logging }
        );
        var config = PoolerConfig.For(
            server,
            ("pool_mode", poolMode),
            ("default_pool_size", 1),
            ("server_check_delay", 3600)
        );
        await using var pgBouncer = await PgBouncerProcess.StartAsync(config);
        config.Settings["defaults"] = "pgbouncer";
        await using var dcp = await DcpProcess.StartAsync(config);

        var expected = await RunClientsAsync(server, pgBouncer, "peer", resets);

        Assert.Contains("select 'abandoned';", expected);
        Assert.Equal(expected, await RunClientsAsync(server, dcp, "ours", resets));
    }

    /// <remarks>A standby rejects the first snapshot of a serializable transaction.</remarks>
    [Fact]
    public async Task Parameters_are_restored_without_a_transaction_on_a_standby_that_defaults_to_serializable()
    {
        await using var primary = await PostgresServer.StartAsync(
            new()
            {
                Databases = ["ours"],
                Hba = PostgresOptions.HbaForStandbys,
                Settings = s_logging,
            }
        );
        const string alterSql = "alter database ours set default_transaction_isolation = serializable";
        await using (var admin = await primary.ConnectAsync("postgres", Users.Admin))
            await admin.ExecuteAsync(alterSql);
        await using var standby = await primary.StartStandbyAsync();
        var config = PoolerConfig.For(
            standby,
            ("defaults", "pgbouncer"),
            ("pool_mode", "transaction"),
            ("default_pool_size", 1)
        );

        // Otherwise the log would also have the logins that look for a switchover.
        config.Databases["*"] += " target_session_attrs=standby";
        await using var dcp = await DcpProcess.StartAsync(config);

        const string show = "show application_name;";
        foreach (var parameters in (string[])["client_encoding=LATIN1", "client_encoding=UTF8"])
            (await Tool.PsqlAsync($"{dcp.Conninfo("ours")} {parameters}", show)).EnsureSuccess();

        await Eventually.TrueAsync(() => ReadLog(standby, "ours").Count(text => text == show) == 2);
        Assert.Equal(
            ["SET application_name='psql'", "SET client_encoding='LATIN1'", show, "RESET \"client_encoding\"", show],
            ReadLog(standby, "ours").Skip(1)
        );
    }

    private static async Task<List<string>> RunClientsAsync(
        PostgresServer server,
        PoolerProcess pooler,
        string database,
        string resets
    )
    {
        var conninfo = pooler.Conninfo(database);
        foreach (var script in s_scripts.Append(resets))
            (await Tool.PsqlAsync(conninfo, script)).EnsureSuccess();
        foreach (var parameters in s_startupParameters)
            (await Tool.PsqlAsync($"{conninfo} {parameters}", "select 3; begin; select 4; commit;")).EnsureSuccess();
        (await Tool.PsqlAsync($"{conninfo} {s_startupParameters[^1]}", LastStatement)).EnsureSuccess();
        await Eventually.TrueAsync(() => ReadLog(server, database).Contains(LastStatement));
        return [.. ReadLog(server, database).TakeWhile(text => text != LastStatement)];
    }

    /// <summary>Lists logins and statements. Consecutive SETs of a pooler are sorted, and get one spelling.</summary>
    private static List<string> ReadLog(PostgresServer server, string database)
    {
        List<string> events = [];
        List<string> sets = [];
        foreach (
            var match in LogLineRegex().Matches(server.Log).Where(line => line.Groups["database"].Value == database)
        )
        {
            var text = match.Groups["text"].Value;
            sets.AddRange(SetRegex().Matches(text).Select(set => set.Result("SET ${name}=${value}")));
            if (SetRegex().Replace(text, "").Length == 0)
                continue;

            events.AddRange([.. sets.Order(), text]);
            sets.Clear();
        }

        return events;
    }

    [GeneratedRegex(
        @"^(?<database>\w+):LOG: +((statement|execute \S+): (?<text>.*)|(?<text>connection authorized))",
        RegexOptions.Multiline
    )]
    private static partial Regex LogLineRegex();

    [GeneratedRegex("""SET "?(?<name>\w+)"?(=| TO )(?<value>('[^']*')+);?""")]
    private static partial Regex SetRegex();
}
