using System.Net.Sockets;
using System.Text;
using Dcp.SystemTests.Support;

namespace Dcp.SystemTests.Hosting;

/// <summary>dcp runs with a /dev of its own, whose log socket belongs to the test.</summary>
public sealed class SyslogTests(PostgresFixture postgres)
{
    private const string MountScript = """
        for name in null urandom; do touch "$0/$name"; mount --bind "/dev/$name" "$0/$name"; done
        mount --rbind "$0" /dev
        exec "$@"
        """;

    [Fact]
    public async Task Lines_reach_syslog_with_the_configured_name_and_facility_once_it_listens()
    {
        await PrivateHosts.SkipIfUnavailableAsync();
        using SharedTempDirectory devices = new();
        var config = PoolerConfig.For(postgres.Server, ("syslog", 1), ("syslog_facility", "local3"));
        await using var pooler = await DcpProcess.StartWithCommandAsync(config, command =>
            ["unshare", "-rm", "sh", "-ec", MountScript, devices.Path, .. command]
        );
        await pooler.WaitForProblemAsync("log|syslog|");

        using Socket syslog = new(AddressFamily.Unix, SocketType.Dgram, ProtocolType.Unspecified);
        syslog.Bind(new UnixDomainSocketEndPoint(devices["log"]));
        File.SetUnixFileMode(devices["log"], (UnixFileMode)0b110_110_110);

        // The priority is eight times the facility, plus the severity: 19 is local3, 1 is user, and 6 is info.
        const string time = @"\w{3} [ \d]\d \d\d:\d\d:\d\d";
        Assert.Matches($@"^<158>{time} pgbouncer\[{pooler.Pid}\]: got SIGUSR2", await ProvokeLineAsync(pooler, syslog));
        await pooler.WaitForEndOfProblemAsync("log|syslog|", () => ProvokeLineAsync(pooler, syslog));

        config.Settings["syslog_ident"] = "pooler";
        config.Settings["syslog_facility"] = "user";
        await pooler.ReloadAsync(config);
        Assert.Matches($@"^<14>{time} pooler\[{pooler.Pid}\]: got SIGUSR2", await ProvokeLineAsync(pooler, syslog));
    }

    /// <summary>Makes dcp log a line, and returns it. The socket holds only a few, so it is emptied first.</summary>
    private static async Task<string> ProvokeLineAsync(PoolerProcess pooler, Socket syslog)
    {
        using CancellationTokenSource timeout = new(TimeSpan.FromMinutes(1));
        var buffer = new byte[4096];
        while (syslog.Available > 0)
            await syslog.ReceiveAsync(buffer, timeout.Token);
        pooler.Signal(Signals.Usr2);
        while (true)
        {
            var line = Encoding.UTF8.GetString(buffer, 0, await syslog.ReceiveAsync(buffer, timeout.Token));
            if (line.Contains("SIGUSR2", StringComparison.Ordinal))
                return line;
        }
    }
}
