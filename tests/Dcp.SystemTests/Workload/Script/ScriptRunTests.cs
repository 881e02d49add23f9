using Dcp.SystemTests.Support;
using Dcp.Terminal;
using Dcp.Workload;
using Dcp.Workload.Results;
using Dcp.Workload.Running;

namespace Dcp.SystemTests.Workload.Script;

[Trait("Category", "Smoke")]
public sealed class ScriptRunTests(PostgresFixture postgres) : IDisposable
{
    private readonly string _directory = Directory.CreateTempSubdirectory("dcp-script").FullName;

    public void Dispose() => Directory.Delete(_directory, recursive: true);

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task The_pgbench_TPC_B_script_runs_and_keeps_balances_consistent(bool prepare)
    {
        var database = await postgres.CreateDatabaseAsync();
        (
            await Tool.PgbenchAsync([
                "-h",
                "127.0.0.1",
                "-p",
                $"{postgres.Port}",
                "-U",
                Users.Admin,
                "-i",
                "-q",
                database,
            ])
        ).EnsureSuccess();
        var script = WriteScript(
            "tpcb.sql",
            """
            \set aid random(1, 100000 * :scale)
            \set bid random(1, 1 * :scale)
            \set tid random(1, 10 * :scale)
            \set delta random(-5000, 5000)
            BEGIN;
            UPDATE pgbench_accounts SET abalance = abalance + :delta WHERE aid = :aid;
            SELECT abalance FROM pgbench_accounts WHERE aid = :aid;
            UPDATE pgbench_tellers SET tbalance = tbalance + :delta WHERE tid = :tid;
            UPDATE pgbench_branches SET bbalance = bbalance + :delta WHERE bid = :bid;
            INSERT INTO pgbench_history (tid, bid, aid, delta, mtime) VALUES (:tid, :bid, :aid, :delta, CURRENT_TIMESTAMP);
            END;
            """
        );
        var result = await RunAsync(
            script,
            GetUri(database, Users.Admin),
            connections: 6,
            iterations: 120,
            prepare: prepare
        );

        Assert.Empty(result.Errors);
        Assert.Equal(["__cycle__", "tpcb"], result.Operations.Select(o => o.Id));
        Assert.Equal((120, "tpcb.sql"), (result.Operations[1].Count, result.Workload));
        await using var connection = await postgres.ConnectAsync(database, Users.Admin);
        Assert.Equal("120", await connection.ScalarAsync("select count(*) from pgbench_history"));
        Assert.Equal(
            "True",
            await connection.ScalarAsync(
                "select (select sum(abalance) from pgbench_accounts) = sum(delta) and (select sum(bbalance) from pgbench_branches) = sum(delta) from pgbench_history"
            )
        );
    }

    [Fact]
    public async Task A_commit_that_is_rejected_is_an_error_of_its_transaction()
    {
        var database = await postgres.CreateDatabaseAsync();
        await using var connection = await postgres.ConnectAsync(database, Users.Admin);
        await connection.ExecuteAsync("create table once (n int unique deferrable initially deferred)");

        var result = await RunAsync(
            WriteScript("once.sql", "INSERT INTO once VALUES (1);"),
            GetUri(database, Users.Admin),
            connections: 1,
            iterations: 3,
            autocommit: false
        );

        var error = Assert.Single(result.Errors);
        Assert.Equal(("23505", 2), (error.SqlState, error.Count));
    }

    [Fact]
    public async Task A_script_writes_the_same_rows_as_under_pgbench()
    {
        var database = await postgres.CreateDatabaseAsync();
        await using var connection = await postgres.ConnectAsync(database, Users.Admin);
        await connection.ExecuteAsync("create table kept (line int, what text)");
        var script = WriteScript(
            "same.sql",
            """
            -- comments; do not count
            \set a 7
            \set b -:a * 3 + 40 / 3 - 17 % 5
            \set c double(:a) / 3
            \set d greatest(:a, :b, 4.5) + least(1, 2) + abs(-2)
            \set e int(2.5) + int(3.5) + int(-0.5) + mod(:a, 4)
            \set f sqrt(2) * pow(2, 0.5) + ln(exp(1)) + pi()
            \set g :word
            INSERT INTO kept VALUES (1, :a), (2, :b), (3, :c), (4, :d), (5, :e), (6, :f), (7, :g);
            SELECT count(*) AS n, 'x;y'::text AS t FROM kept WHERE what <> ';a' \gset got_
            INSERT INTO kept VALUES (8, :got_n), (9, :got_t || $$;a$$), (10, :scale), (11, :client_id);
            \set h :got_n + \
                   1
            INSERT INTO kept SELECT 12, :h; /* ; */ INSERT INTO kept VALUES (13, 'it''s ; E''' || E'\'');
            \sleep 1 us
            \if :a > 5 AND NOT :b = 0 OR :c IS NULL
                \if :a % 2 = 0
                    INSERT INTO kept VALUES (14, 'even');
                \else
                    INSERT INTO kept VALUES (14, 'odd');
                \endif
            \elif true
                INSERT INTO kept VALUES (14, 'small');
            \endif
            \set k CASE WHEN :a < 3 THEN 1 WHEN :a >= 7 THEN :a << 2 ELSE 3 END
            \set l hash(:a, 5) # hash_murmur2(-:a, 0)
            \set m hash_fnv1a(:a, -3)
            \set n 5 & 3 | 1 << 4 # 2 + 3
            \set o ~ :a + 1
            \set p :a IS NOT NULL and 1 <> 2 and (1 = 1 or 1 / 0 = 1)
            INSERT INTO kept VALUES (15, :k), (16, :l), (17, :m), (18, :n), (19, :o), (20, :p);
            SELECT x FROM generate_series(1, 3) AS x ORDER BY x \aset
            SELECT 9 AS x WHERE false \aset
            \startpipeline
            INSERT INTO kept VALUES (21, :x);
            \set y :x + 1
            INSERT INTO kept VALUES (22, :y);
            \endpipeline
            """
        );
        (await RunInPgbenchAsync(script, database, "-s", "3", "-D", "word=7.25")).EnsureSuccess();
        var expected = await connection.ScalarAsync(
            "select string_agg(line || ' ' || what, E'\\n' order by line) from kept"
        );
        await connection.ExecuteAsync("truncate kept");
        var result = await RunAsync(
            script,
            GetUri(database, Users.Admin),
            arguments: [("scale", "3"), ("word", "7.25")]
        );

        Assert.Empty(result.Errors);
        Assert.Equal(
            expected,
            await connection.ScalarAsync("select string_agg(line || ' ' || what, E'\\n' order by line) from kept")
        );
    }

    [Theory]
    [InlineData("\\set n :n + 1\ninsert into seen values (:n);")]
    [InlineData("insert into seen values (:n::int + 2) returning n \\gset")]
    [InlineData("select 1 as one \\gset\n\\set n :n + :one\ninsert into seen values (:n);")]
    [InlineData("\\if false\n\\set n 7\n\\endif\ninsert into seen values (:n);")]
    public async Task Variables_keep_their_values_between_transactions_as_in_pgbench(string text)
    {
        const string TakeRowsSql =
            "with d as (delete from seen returning n) select array_agg(n order by n)::text from d";
        var database = await postgres.CreateDatabaseAsync();
        await using var connection = await postgres.ConnectAsync(database, Users.Admin);
        await connection.ExecuteAsync("create table seen (n int)");
        var script = WriteScript("count.pgbench", text);
        (await RunInPgbenchAsync(script, database, "-t", "5", "-D", "n=0")).EnsureSuccess();
        var expected = await connection.ScalarAsync(TakeRowsSql);

        await RunAsync(script, GetUri(database, Users.Admin), iterations: 5, arguments: [("n", "0")]);

        Assert.Equal(expected, await connection.ScalarAsync(TakeRowsSql));
    }

    [Fact]
    public async Task A_failed_pipeline_is_rolled_back_and_its_counter_still_advances()
    {
        var script = WriteScript(
            "once.sql",
            "\\set n :n + 1\n\\startpipeline\nbegin; select 1 / :n::int; end;\n\\endpipeline"
        );

        var result = await RunAsync(script, GetUri("app"), iterations: 3, arguments: [("n", "-1")]);

        Assert.Equal(new(2, 1, 0), RequestCounts.From(result));
    }

    [Fact]
    public async Task A_transaction_that_fails_in_a_branch_is_rolled_back_before_the_next_cycle()
    {
        var script = WriteScript("branch.sql", "\\set n :n + 1\nbegin;\n\\if true\nselect 1 / :n::int;\n\\endif\nend;");

        var result = await RunAsync(script, GetUri("app"), iterations: 3, arguments: [("n", "-1")]);

        Assert.Equal(new(2, 1, 0), RequestCounts.From(result));
    }

    [Fact]
    public async Task Statements_before_a_sync_in_a_pipeline_survive_a_later_error()
    {
        var database = await postgres.CreateDatabaseAsync();
        await using var connection = await postgres.ConnectAsync(database, Users.Admin);
        await connection.ExecuteAsync("create table kept (n int)");
        var script = WriteScript(
            "sync.sql",
            """
            \startpipeline
            INSERT INTO kept VALUES (1);
            \syncpipeline
            INSERT INTO kept VALUES (2);
            SELECT 1 / 0;
            \syncpipeline
            INSERT INTO kept VALUES (3);
            \endpipeline
            """
        );

        var result = await RunAsync(script, GetUri(database, Users.Admin), iterations: 1);

        Assert.Equal("22012", Assert.Single(result.Errors).SqlState);
        Assert.Equal("1, 3", await connection.ScalarAsync("select string_agg(n::text, ', ' order by n) from kept"));
    }

    [Fact]
    public async Task Scripts_are_chosen_by_weight_and_reproducibly_by_seed()
    {
        var database = await postgres.CreateDatabaseAsync();
        await using var connection = await postgres.ConnectAsync(database, Users.Admin);
        await connection.ExecuteAsync(
            "create table drawn (client int, what text, number bigint); grant all on drawn to public"
        );
        var frequentScript = WriteScript(
            "often.sql",
            "\\set n random(1, 1000000)\ninsert into drawn values (:client_id, 'often', :n);"
        );
        var rareScript = WriteScript(
            "seldom.sql",
            "\\set n random_zipfian(1, 1000, 1.5)\ninsert into drawn values (:client_id, 'seldom', :n);"
        );
        List<string?> runDigests = [];
        for (var run = 0; run < 2; run++)
        {
            var result = await RunAsync(
                $"{frequentScript}@9,{rareScript}",
                GetUri(database),
                connections: 4,
                iterations: 200,
                workers: 2,
                arguments: [("random_seed", "42")]
            );
            Assert.Equal(["__cycle__", "often", "seldom"], result.Operations.Select(o => o.Id));
            Assert.Equal(200, result.Operations[1].Count + result.Operations[2].Count);
            Assert.InRange(result.Operations[2].Count, 5, 40);
            runDigests.Add(
                await connection.ScalarAsync(
                    "select md5(string_agg(client || what || number, ' ' order by client, what, number)) || count(distinct client) from drawn"
                )
            );
            await connection.ExecuteAsync("truncate drawn");
        }

        Assert.Equal(runDigests[0], runDigests[1]);
        Assert.EndsWith("4", runDigests[0], StringComparison.Ordinal);
    }

    [Fact]
    public async Task An_error_in_a_transaction_leaves_the_connection_fit_for_the_next_one()
    {
        var database = await postgres.CreateDatabaseAsync();
        await using var connection = await postgres.ConnectAsync(database, Users.Admin);
        await connection.ExecuteAsync(
            "create table once (n int primary key); insert into once values (5); grant all on once to public"
        );
        var script = WriteScript(
            "once.sql",
            "\\set n random(1, 10)\nbegin;\nselect 1;\ninsert into once values (:n);\nend;"
        );
        var result = await RunAsync(script, GetUri(database), connections: 1, iterations: 60);

        Assert.Null(result.Partial);
        Assert.Equal("23505", Assert.Single(result.Errors).SqlState);
        Assert.Equal(60, result.Errors[0].Count + result.Operations[1].Count);
        Assert.Equal(0, result.Reconnects);
        Assert.Equal($"{1 + result.Operations[1].Count}", await connection.ScalarAsync("select count(*) from once"));
    }

    [Fact]
    public async Task A_directory_runs_its_files_as_a_cycle_with_init_and_verify_scripts()
    {
        var database = await postgres.CreateDatabaseAsync();
        var shopDirectory = Path.Combine(_directory, "shop");
        Directory.CreateDirectory(shopDirectory);
        WriteScript(
            "shop/init.sql",
            """
            DROP TABLE IF EXISTS orders;
            CREATE TABLE orders (id SERIAL PRIMARY KEY, client INT, paid BOOLEAN NOT NULL DEFAULT false);
            \set rows 10 * :scale
            INSERT INTO orders (client, paid) SELECT -1, true FROM generate_series(1, :rows::int);
            """
        );
        WriteScript("shop/10-order.sql", "INSERT INTO orders (client) VALUES (:client_id) RETURNING id \\gset\n");
        WriteScript("shop/20-pay.sql", "UPDATE orders SET paid = true WHERE id = :id;");
        WriteScript("shop/verify.sql", "-- every order is paid\nSELECT id, client FROM orders WHERE NOT paid;");
        await WorkloadDatabase.InitAsync(shopDirectory, GetUri(database), ("scale", "3"));
        var result = await RunAsync(shopDirectory, GetUri(database), connections: 3, iterations: 30);
        await using var connection = await postgres.ConnectAsync(database, Users.Admin);

        Assert.Equal("shop", result.Workload);
        Assert.Equal(["__cycle__", "10-order", "20-pay"], result.Operations.Select(o => o.Id));
        Assert.All(result.Operations, o => Assert.Equal(30, o.Count));
        Assert.Equal("60", await connection.ScalarAsync("select count(*) from orders where paid"));
        Assert.Equal(0, await CountViolationsAsync());
        await connection.ExecuteAsync("update orders set paid = false where client = 1");
        Assert.Equal(10, await CountViolationsAsync());

        async Task<long> CountViolationsAsync()
        {
            var checks = await WorkloadVerification.RunAsync(
                shopDirectory,
                GetUri(database),
                TestContext.Current.CancellationToken
            );
            Assert.Equal("every order is paid", Assert.Single(checks).Invariant);
            return checks[0].ViolatingRows;
        }
    }

    [Fact]
    public async Task Steps_after_a_failed_one_are_skipped_in_its_cycle()
    {
        var first = WriteScript("first.sql", "\\set n random(0, 1)\nselect 1 / :n::int as one \\gset");
        var second = WriteScript("then.sql", "select :one;");
        var result = await RunAsync($"{first}+{second}", GetUri("app"), iterations: 40);

        var failedCount = Assert.Single(result.Errors).Count;
        Assert.Equal("22012", result.Errors[0].SqlState);
        Assert.Equal((40 - failedCount, failedCount), (result.Operations[2].Count, result.Operations[2].Skipped));
    }

    [Theory]
    [InlineData("\\set a 1 / (:scale - 1)\nselect :a;", "1: division by zero")]
    [InlineData(
        "select 1;\nselect generate_series(1, 2) as a \\gset\nselect :a;",
        "2: \\gset expected one row, got 2; \\aset accepts any number"
    )]
    [InlineData(
        "select 1 as a \\gset\nselect :b;",
        "2: variable :b is not set; available: :a, :client_id, :random_seed, :scale"
    )]
    [InlineData("\\set a -1\n\\sleep :a\nselect 1;", "2: invalid sleep time -1")]
    public async Task An_error_in_a_script_ends_the_run_and_names_the_line(string text, string expectedError)
    {
        var script = WriteScript("wrong.sql", text);
        var error = await Assert.ThrowsAsync<ExternalFailureException>(() =>
            RunAsync(script, GetUri("app"), iterations: 3)
        );

        Assert.Contains($"{script}:{expectedError}", error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_script_with_its_own_BEGIN_is_rejected_without_autocommit()
    {
        var script = WriteScript("begins.sql", "begin;\nselect 1;\nend;");
        var error = await Assert.ThrowsAsync<BadInputException>(() =>
            RunAsync(script, GetUri("app"), autocommit: false)
        );

        Assert.EndsWith(
            "begins its own transaction, so it cannot run with --no-autocommit",
            error.Message,
            StringComparison.Ordinal
        );
    }

    [Theory]
    [InlineData("a.sql", "select :a;", "run", 1, "argument a is required: variable :a at {file}:1")]
    [InlineData(
        "a.sql",
        "select 1;\n\\shell ls",
        "run",
        1,
        "{file}:2: \\shell is not supported; use \\set, \\sleep, \\gset, \\aset, \\if,"
    )]
    [InlineData(
        "a.sql",
        "select * from missing;",
        "run",
        3,
        "a: relation \"missing\" does not exist (SQLSTATE 42P01)\n"
    )]
    [InlineData("a.sql", "\\set n 1\nselect 'user:n';", "run", 1, "{file}:2: variable :n is in quotes")]
    [InlineData("a.sql", "do $$ begin perform :scale; end $$;", "run", 1, "{file}:1: variable :scale is in quotes")]
    [InlineData("a.sql", "select 1 as n \\gset\nselect ':n';", "run", 3, "{file}:2: variable :n is in quotes")]
    [InlineData("a.sql", "select 'HH24:MI';\nselect from :scale;", "run", 3, "{file}:2: a: syntax error")]
    [InlineData("a.sql", "select from t:scale;", "run", 1, "{file}:1: variable :scale is a parameter")]
    [InlineData("a.sql", "select 1;", "init", 1, "scripts do not create tables")]
    [InlineData("a.sql", "select 1;", "verify", 1, "there is nothing to verify: ")]
    public async Task An_error_is_one_line_and_an_exit_code(
        string fileName,
        string text,
        string verb,
        int exitCode,
        string expectedError
    )
    {
        var script = WriteScript(fileName, text);
        var result = await Tool.RunAsync(
            await DcpBinary.GetPathAsync(),
            ["workload", verb, script, "--uri", GetUri("app"), .. (string[])(verb == "run" ? ["-i", "1"] : [])]
        );

        Assert.Contains(
            expectedError.Replace("{file}", script, StringComparison.Ordinal),
            result.Error,
            StringComparison.Ordinal
        );
        Assert.Equal(exitCode, result.ExitCode);
    }

    [Fact]
    public async Task Workload_list_shows_the_arguments_of_a_script()
    {
        var script = WriteScript("a.sql", "\\set b :a * :scale\nselect :b;");
        var list = await Tool.RunAsync(await DcpBinary.GetPathAsync(), ["workload", "list", script]);

        Assert.Matches("(?m)^a +required +any text or number +variable :a at .*a.sql:1$", list.EnsureSuccess().Output);
        Assert.Matches("(?m)^scale +1 +1 to 2147483647 ", list.Output);
    }

    private Task<ToolResult> RunInPgbenchAsync(string script, string database, params string[] options) =>
        Tool.PgbenchAsync([
            .. (string[])["-h", "127.0.0.1", "-p", $"{postgres.Port}", "-U", Users.Admin, "-n"],
            .. (string[])["-M", "prepared", "-t", "1", .. options, "-f", script, database],
        ]);

    private static async Task<RunResult> RunAsync(
        string scripts,
        string uri,
        int connections = 1,
        long iterations = 1,
        int workers = 1,
        bool prepare = true,
        bool autocommit = true,
        (string Name, string Value)[]? arguments = null
    ) =>
        await new WorkloadRunner(TimeProvider.System).RunAsync(
            new RunOptions
            {
                Workload = scripts,
                Uri = uri,
                Arguments = (arguments ?? []).ToDictionary(a => a.Name, a => a.Value),
                Connections = connections,
                Iterations = iterations,
                Workers = workers,
                PreparesStatements = prepare,
                Autocommit = autocommit,
                Launcher = new InProcessLauncher(),
            },
            null,
            TestContext.Current.CancellationToken
        );

    private string GetUri(string database, string user = Users.Scram) =>
        FlightsFixture.GetUri(postgres.Port, database, user);

    private string WriteScript(string name, string text)
    {
        var path = Path.Combine(_directory, name);
        File.WriteAllText(path, text);
        return path;
    }
}
