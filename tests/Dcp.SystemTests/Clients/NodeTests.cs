using Dcp.SystemTests.Support;

namespace Dcp.SystemTests.Clients;

/// <summary>
/// Node's <c>pg</c>, with its defaults. <c>./test</c> installs it if npm is available. The test is skipped if neither
/// Debian's package nor NODE_PATH provides it.
/// </summary>
[Trait("Category", "Smoke")]
public sealed class NodeTests(PostgresFixture postgres)
{
    private const string NodeScript = """
        const assert = require('assert');
        const { Client, Pool } = require('pg');
        (async () => {
            const client = new Client({ connectionString: process.argv[2] });
            await client.connect();
            await client.query('create table t(a int primary key, b text)');
            for (let i = 0; i < 100; i++) await client.query('insert into t values ($1, $2)', [i, `row ${i}`]);
            for (let i = 0; i < 100; i++) {
                const named = await client.query({ name: 'find', text: 'select b from t where a = $1', values: [i] });
                assert.equal(named.rows[0].b, `row ${i}`);
            }
            await assert.rejects(client.query('select 1/0'), { code: '22012' });
            await assert.rejects(client.query({ name: 'wrong', text: 'selekt $1', values: [1] }), { code: '42601' });
            const queued = await Promise.all([...Array(50).keys()].map(i => client.query('select $1::int as n', [i])));
            queued.forEach((result, i) => assert.equal(result.rows[0].n, i));
            await client.query('begin');
            await client.query('delete from t');
            await client.query('rollback');
            assert.equal((await client.query('select count(*)::int as n from t')).rows[0].n, 100);
            await client.end();
            const pool = new Pool({ connectionString: process.argv[2], max: 8 });
            const rows = await Promise.all([...Array(200).keys()].map(i => pool.query({ name: `s${i % 7}`, text: `select $1::int + ${i % 7} as n`, values: [i] })));
            rows.forEach((result, i) => assert.equal(result.rows[0].n, i + i % 7));
            await pool.end();
            console.log('done');
        })().catch(error => { console.error(error); process.exit(1); });
        """;

    /// <summary>Sends BEGIN as soon as the file in its second argument exists.</summary>
    private const string BeginScript = """
        const assert = require('assert'), fs = require('fs'), { setTimeout } = require('timers/promises');
        const { Client } = require('pg');
        (async () => {
            const client = new Client({ connectionString: process.argv[2], application_name: 'shop' });
            client.on('error', () => {});
            await client.connect();
            await client.query("set application_name = 'connected'");
            while (!fs.existsSync(process.argv[3])) await setTimeout(10);
            console.log((await client.query('begin')).command);
            await assert.rejects(client.query('select 1'));
        })().catch(error => { console.error(error); process.exit(1); });
        """;

    [Fact]
    public async Task Node_works_with_its_defaults()
    {
        var environment = RequireDriver();
        await using var pooler = await DriverTestPooler.StartAsync(postgres);
        var result = await Tool.RunAsync("node", ["-", pooler.Uri], input: NodeScript, environment: environment);
        Assert.True(result.ExitCode == 0, $"{result.Error}\n{pooler.Log}");
        Assert.Equal("done", result.Output.Trim());
    }

    [Fact]
    public async Task A_drain_does_not_fail_its_BEGIN_even_after_an_online_restart()
    {
        var environment = RequireDriver();
        using SharedTempDirectory directory = new();
        var config = PoolerConfig.For(postgres.Server, ("unix_socket_dir", directory.Path));
        await using var oldPooler = await DcpProcess.StartAsync(config);
        var uri = $"postgresql://{Users.Trust}@127.0.0.1:{oldPooler.Port}/app";
        var signal = Path.Combine(directory.Path, "begin");
        var node = Tool.RunAsync("node", ["-", uri, signal], input: BeginScript, environment: environment);
        await WaitForClientAsync(oldPooler, "connected");
        await using var pooler = await DcpProcess.TakeOverAsync(config, oldPooler);
        Assert.Equal(0, await oldPooler.WaitForExitAsync());

        // In the queue, the BEGIN cannot race with the drain.
        (await pooler.ConsoleAsync("PAUSE app")).EnsureSuccess();
        await File.WriteAllTextAsync(signal, "", TestContext.Current.CancellationToken);
        await WaitForClientAsync(pooler, "|waiting|");
        (await pooler.ConsoleAsync("DRAIN \"127.0.0.1 600000\"")).EnsureSuccess();

        var result = await node;
        Assert.True(result.ExitCode == 0, $"{result.Error}\n{pooler.Log}");
        Assert.Equal("BEGIN", result.Output.Trim());
    }

    private static Task WaitForClientAsync(PoolerProcess pooler, string text) =>
        pooler.WaitForConsoleAsync("SHOW CLIENTS", output => output.Contains(text, StringComparison.Ordinal));

    internal static Dictionary<string, string> RequireDriver()
    {
        var nodePath = Path.Combine(DcpBinary.Root, "artifacts", "node", "node_modules");
        Prerequisites.RequireDownload("node-postgres", Path.Combine(nodePath, "pg"));
        return new() { ["NODE_PATH"] = nodePath };
    }
}
