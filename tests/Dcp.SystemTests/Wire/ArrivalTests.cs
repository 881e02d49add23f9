using Dcp.SystemTests.Support;
using Dcp.SystemTests.Tls;

namespace Dcp.SystemTests.Wire;

/// <summary>Compares with a direct connection when messages arrive, in which records, and how they end.</summary>
public sealed class ArrivalTests(TlsDatabase database) : IClassFixture<TlsDatabase>
{
    private const string Schema = """
        create table gate ();
        create function wait() returns int language plpgsql as $$ begin perform from gate; return 1; end $$;
        create function notice_and_wait() returns int language plpgsql as $$ begin raise notice 'a'; return wait(); end $$
        """;

    [Theory]
    [InlineData("off", "pool_mode", "transaction")]
    [InlineData("off", "transaction_state", "ignore")]
    [InlineData("TLSv1_2", "pool_mode", "transaction")]
    [InlineData("TLSv1_3", "pool_mode", "transaction")]
    [InlineData("TLSv1_3", "pool_mode", "session")]
    [InlineData("TLSv1_3", "tls_records", "openssl")]
    public async Task Messages_arrive_and_connections_end_as_they_do_directly(string tls, string setting, string value)
    {
        var name = $"arrival_{Guid.NewGuid():N}";
        await database.Server.CreateDatabaseAsync(name);
        await using (var connection = await database.Server.ConnectAsync(name, Users.Trust))
            await connection.ExecuteAsync(Schema);
        var (certificate, key) = database.Certificates.Issue("pooler");
        await using var pooler = await DcpProcess.StartAsync(
            PoolerConfig.For(
                database.Server,
                ("client_tls_sslmode", "allow"),
                ("client_tls_cert_file", certificate),
                ("client_tls_key_file", key),
                ("server_tls_sslmode", tls == "off" ? "disable" : "require"),
                ("query_wait_notify", 0),
                (setting, value)
            )
        );

        var direct = await ObserveAsync(database.Server.Port);
        Assert.Contains("simple SELECT notice_and_wait(): TN DCZ", direct, StringComparison.Ordinal);
        Assert.Contains("NE57P01 end", direct, StringComparison.Ordinal);
        Assert.Equal(direct, await ObserveAsync(pooler.Port));

        async Task<string> ObserveAsync(int port)
        {
            var script = Path.Combine(DcpBinary.Root, "tests/Dcp.SystemTests/Wire/arrival.py");
            string[] arguments = [script, $"{port}", $"{database.Server.Port}", name, Users.Trust, tls];
            return (await Tool.RunAsync("/usr/bin/python3", arguments)).EnsureSuccess().Output;
        }
    }
}
