using Dcp.SystemTests.Clients;
using Dcp.SystemTests.Support;
using Npgsql;

namespace Dcp.SystemTests.Runbook;

/// <summary>
/// Four drivers that write unique tokens through several instances, with prepared statements. Each has one connection
/// to each instance, opens it again after an error, and appends its outcomes to a file.
/// </summary>
internal sealed class DriverWriters : IAsyncDisposable
{
    internal const string TableSql =
        "create table tokens (id bigserial primary key, token text not null); grant all on tokens, tokens_id_seq to public";

    private const string Python = """
        import itertools, os, sys, threading, time, psycopg
        path, user, *ports = sys.argv[1:]
        def write(port):
            connection = None
            for n in itertools.count():
                if os.path.exists(os.path.dirname(path) + "/stop"):
                    return
                try:
                    connection = connection or psycopg.connect(host="127.0.0.1", port=port, dbname="app", user=user)
                    connection.execute("insert into tokens (token) values (%s)", [f"psycopg {port} {n}"])
                    connection.commit()
                    outcome = f"ok psycopg {port} {n}"
                except psycopg.Error as error:
                    connection, outcome = None, f"failed {error!r}"
                with open(path, "a") as log:
                    log.write(outcome + "\n")
                time.sleep(0.02)
        for port in ports:
            threading.Thread(target=write, args=[port]).start()
        """;

    private const string JavaScript = """
        const fs = require('fs'), sleep = require('timers/promises').setTimeout, { Pool } = require('pg');
        const [path, user, ...ports] = process.argv.slice(2);
        ports.forEach(async port => {
            const pool = new Pool({ host: '127.0.0.1', port, user, database: 'app', max: 1 }).on('error', () => {});
            for (let n = 0; !fs.existsSync(require('path').dirname(path) + '/stop'); n++, await sleep(20)) {
                const query = { name: 'write', text: 'insert into tokens (token) values ($1)', values: [`node ${port} ${n}`] };
                fs.appendFileSync(path, await pool.query(query).then(() => `ok node ${port} ${n}\n`, error => `failed ${error}\n`));
            }
            await pool.end();
        });
        """;

    private const string Java = """
        import java.nio.file.*;
        import java.sql.*;
        public class Main {
            public static void main(String[] args) {
                for (String port : java.util.Arrays.copyOfRange(args, 2, args.length))
                    new Thread(() -> {
                        try { write(Path.of(args[0]), args[1], port); } catch (Exception e) { throw new RuntimeException(e); }
                    }).start();
            }
            static void write(Path path, String user, String port) throws Exception {
                PreparedStatement insert = null;
                for (int n = 0; !Files.exists(path.resolveSibling("stop")); n++, Thread.sleep(20)) {
                    String outcome = "ok pgjdbc " + port + " " + n;
                    try {
                        if (insert == null)
                            insert = DriverManager.getConnection("jdbc:postgresql://127.0.0.1:" + port + "/app", user, "")
                                .prepareStatement("insert into tokens (token) values (?)");
                        insert.setString(1, outcome.substring(3));
                        insert.execute();
                    } catch (SQLException error) {
                        insert = null;
                        outcome = "failed " + error.toString().replace('\n', ' ');
                    }
                    Files.writeString(path, outcome + "\n", StandardOpenOption.APPEND);
                }
            }
        }
        """;

    private static readonly string[] s_drivers = ["psycopg", "node", "pgjdbc", "Npgsql"];
    private static readonly TimeSpan s_timeout = TimeSpan.FromMinutes(30);

    private readonly SharedTempDirectory _directory = new();
    private readonly Lock _npgsqlLogLock = new();
    private readonly int[] _ports;
    private readonly Task _writers;

    internal DriverWriters(int[] ports)
    {
        _ports = ports;
        var nodeEnvironment = NodeTests.RequireDriver();
        Prerequisites.RequireProgram("java");
        Prerequisites.RequireProgram("python3");
        foreach (var driver in s_drivers)
            File.WriteAllText(_directory[driver], "");
        File.WriteAllText(_directory["Main.java"], Java);
        _writers = Task.WhenAll([
            RunAsync("psycopg", "/usr/bin/python3", ["-"], Python),
            RunAsync("node", "node", ["-"], JavaScript),
            RunAsync(
                "pgjdbc",
                "java",
                ["-XX:TieredStopAtLevel=1", "-cp", JdbcTests.DriverJarPath, _directory["Main.java"]],
                ""
            ),
            .. ports.Select(port => Task.Run(() => WriteWithNpgsqlAsync(port))),
        ]);

        async Task RunAsync(string driver, string program, string[] arguments, string script) =>
            (
                await Tool.RunAsync(
                    program,
                    [.. arguments, _directory[driver], Users.Trust, .. ports.Select(port => $"{port}")],
                    s_timeout,
                    script,
                    nodeEnvironment
                )
            ).EnsureSuccess();
    }

    internal List<string> Acknowledged => [.. s_drivers.SelectMany(driver => Read(driver, "ok "))];

    internal List<string> Failures =>
        [.. s_drivers.SelectMany(driver => Read(driver, "failed ").Select(error => $"{driver}: {error}"))];

    internal string Summary =>
        string.Join(
            ", ",
            s_drivers.Select(driver =>
                $"{driver} wrote {Read(driver, "ok ").Count()} and failed {Read(driver, "failed ").Count()}"
            )
        );

    /// <summary>Waits until every connection has written enough to use its prepared statement.</summary>
    internal Task WaitForProgressAsync()
    {
        HashSet<string> earlier = [.. Acknowledged];
        return Eventually.TrueAsync(
            () =>
                _writers.IsFaulted
                || Acknowledged
                    .Except(earlier)
                    .CountBy(token => token[..token.LastIndexOf(' ')])
                    .Count(writer => writer.Value >= 8)
                    == s_drivers.Length * _ports.Length,
            () => $"{Summary} {_writers.Exception} {Failures.LastOrDefault()}"
        );
    }

    internal async Task StopAsync()
    {
        await File.WriteAllTextAsync(_directory["stop"], "");
        await _writers;
    }

    public async ValueTask DisposeAsync()
    {
        await StopAsync();
        _directory.Dispose();
    }

    /// <summary>The last line may be incomplete.</summary>
    private IEnumerable<string> Read(string driver, string prefix)
    {
        using StreamReader reader = new(
            File.Open(_directory[driver], FileMode.Open, FileAccess.Read, FileShare.ReadWrite)
        );
        return from line in reader.ReadToEnd().Split('\n').SkipLast(1)
            where line.StartsWith(prefix, StringComparison.Ordinal)
            select line[prefix.Length..];
    }

    private async Task WriteWithNpgsqlAsync(int port)
    {
        await using var source = NpgsqlDataSource.Create(
            $"Host=127.0.0.1;Port={port};Database=app;Username={Users.Trust};Max Auto Prepare=5;Timeout=120;Command Timeout=120"
        );
        for (var n = 0; !File.Exists(_directory["stop"]); n++, await Delay.PaceAsync(20))
        {
            var outcome = $"ok Npgsql {port} {n}";
            try
            {
                await using var insert = source.CreateCommand("insert into tokens (token) values ($1)");
                insert.Parameters.AddWithValue(outcome[3..]);
                await insert.ExecuteNonQueryAsync();
            }
            catch (NpgsqlException error)
            {
                outcome = $"failed {error.Message.ReplaceLineEndings(" ")}";
            }

            lock (_npgsqlLogLock)
                File.AppendAllText(_directory["Npgsql"], outcome + "\n");
        }
    }
}
