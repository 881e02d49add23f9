using System.Net;
using System.Net.Sockets;
using System.Threading.Channels;
using Dcp.Server.Config.Hba;
using Dcp.Server.Pools;
using Dcp.Server.Session;
using Dcp.SystemTests.Support;
using Dcp.Tests.Config;
using Dcp.Tests.Net.Tls;

namespace Dcp.Tests.Session;

/// <summary>The exchange with directory servers. A time limit expires only when a test says so.</summary>
public sealed class LdapCheckTests
{
    private const string Search = "ldapbasedn=dc=x";
    private const string SimpleBind = "ldapprefix=\"uid=\" ldapsuffix=\",dc=x\"";

    private static readonly TimeSpan s_timeout = TimeSpan.FromSeconds(30);

    private readonly SteppedClock _clock = new();
    private readonly int _port = Ports.Reserve();

    private string TwoServers => $"ldapserver=\"127.0.0.1 127.0.0.2\" ldapport={_port}";

    [Theory]
    [InlineData(SimpleBind, "uid=erin,dc=x")]
    [InlineData(Search, "|uid=erin,dc=x")]
    [InlineData($"{Search} ldapsearchfilter=\"(mail=$username)\"", "|uid=erin,dc=x")]
    public async Task The_first_server_verifies_a_password(string mode, string boundNames)
    {
        await using FakeLdapServer first = new(_port);
        await using FakeLdapServer second = new(_port, "127.0.0.2");

        Assert.Equal(PasswordVerdict.Accepted, await CheckAsync($"{TwoServers} {mode}"));
        Assert.Equal(boundNames, string.Join('|', first.BoundNames));
        Assert.Equal(
            new(VerdictKind.Rejected, "ldap: could not bind as the user: invalid credentials"),
            await CheckAsync($"{TwoServers} {mode}", "guess")
        );
        Assert.Empty(second.BoundNames);
    }

    [Theory]
    [InlineData(0, "ldap: no entry for the user")]
    [InlineData(2, "ldap: more than one entry for the user")]
    public async Task The_user_search_must_find_exactly_one_entry(int resultCount, string expected)
    {
        await using FakeLdapServer directory = new(_port) { SearchResultCount = resultCount };

        Assert.Equal(new(VerdictKind.Rejected, expected), await CheckAsync($"{TwoServers} {Search}"));
    }

    [Fact]
    public async Task A_server_that_ignores_the_limit_of_entries_is_not_read_to_its_end()
    {
        await using FakeLdapServer directory = new(_port) { SearchResultCount = 3 };

        var verdict = await CheckAsync($"{TwoServers} {Search}");

        Assert.Contains("more entries than requested", verdict.Reason, StringComparison.Ordinal);
    }

    /// <summary>The large result codes end in a zero byte, like the code for success.</summary>
    [Theory]
    [InlineData(0x1000, "", "result 4096")]
    [InlineData(0x4100, "", "result 16640")]
    [InlineData(49, "80090308: data 701, v4563\0", "invalid credentials (80090308: data 701, v4563)")]
    [InlineData(53, "locked\n", "result 53 (locked)")]
    public async Task A_refused_bind_has_the_directory_s_diagnostic(int result, string diagnostic, string expected)
    {
        await using FakeLdapServer directory = new(_port) { UserBindResult = result, Diagnostic = diagnostic };

        Assert.Equal(
            new(VerdictKind.Rejected, $"ldap: could not bind as the user: {expected}"),
            await CheckAsync($"{TwoServers} {SimpleBind}")
        );
    }

    [Fact]
    public async Task An_outage_names_each_server_s_error()
    {
        await using FakeLdapServer directory = new(_port, "127.0.0.2");

        Assert.Equal(
            new(
                VerdictKind.Unavailable,
                $"ldap: 127.0.0.1:{_port}: Connection refused; "
                    + $"127.0.0.2:{_port}: could not bind for the search: invalid credentials"
            ),
            await CheckAsync($"{TwoServers} {Search} ldapbinddn=cn=dcp ldapbindpasswd=old")
        );
    }

    [Theory]
    [InlineData(SimpleBind, nameof(VerdictKind.Unavailable))]
    [InlineData(Search, nameof(VerdictKind.Unverifiable))]
    public async Task A_failure_that_only_existing_users_reach_is_not_shown_as_an_outage(string mode, string kind)
    {
        await using FakeLdapServer directory = new(_port) { UserBindResult = 52 };

        Assert.Equal(kind, $"{(await CheckAsync($"{TwoServers} {mode}")).Kind}");
    }

    [Fact]
    public async Task A_busy_server_passes_the_login_to_the_next_one()
    {
        await using FakeLdapServer first = new(_port) { UserBindResult = 51 };
        await using FakeLdapServer second = new(_port, "127.0.0.2");

        Assert.Equal(PasswordVerdict.Accepted, await CheckAsync($"{TwoServers} {Search}"));
    }

    [Theory]
    [InlineData(Search, 2)]
    [InlineData(SimpleBind, 15)]
    public async Task A_silent_server_delays_a_login_and_is_reported(string mode, int seconds)
    {
        using var silent = Listen("127.0.0.1");
        await using FakeLdapServer second = new(_port, "127.0.0.2");
        var check = Create($"{TwoServers} {mode}");

        var verdict = check.RunAsync(s_timeout, CancellationToken.None);
        using var connection = await AcceptRequestAsync(silent);
        await _clock.ExpireAsync(TimeSpan.FromSeconds(seconds));

        Assert.Equal(PasswordVerdict.Accepted, await verdict);
        Assert.Equal([$"127.0.0.1:{_port}"], check.SilentServers);
        Assert.Equal(0, await connection.ReceiveAsync(new byte[1]));
    }

    [Fact]
    public async Task A_slow_server_still_wins_if_the_next_one_is_silent()
    {
        TaskCompletionSource gate = new();
        await using FakeLdapServer slow = new(_port) { Gate = gate.Task };
        using var silent = Listen("127.0.0.2");

        var verdict = CheckAsync($"{TwoServers} {Search}");
        await _clock.ExpireAsync(LdapCheck.HeadStart);
        using var connection = await AcceptRequestAsync(silent);
        gate.SetResult();

        Assert.Equal(PasswordVerdict.Accepted, await verdict);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Silent_servers_are_an_outage_at_the_deadline_and_when_the_client_gives_up(bool givesUp)
    {
        using var first = Listen("127.0.0.1");
        using var second = Listen("127.0.0.2");
        using CancellationTokenSource client = new();

        var verdict = Create($"{TwoServers} {Search}").RunAsync(s_timeout, client.Token);
        await _clock.ExpireAsync(LdapCheck.HeadStart);
        using var connection = await AcceptRequestAsync(second);
        _clock.Advance(LdapCheck.HeadStart);
        await (givesUp ? client.CancelAsync() : _clock.ExpireAsync(s_timeout));

        Assert.Equal(
            new(VerdictKind.Unavailable, $"ldap: 127.0.0.1:{_port}: no response; 127.0.0.2:{_port}: no response"),
            await verdict
        );
    }

    [Fact]
    public async Task A_client_that_gives_up_on_its_second_factor_is_no_outage()
    {
        using var waiting = Listen("127.0.0.1");
        using CancellationTokenSource client = new();
        var check = Create($"{TwoServers} {SimpleBind}");

        var verdict = check.RunAsync(s_timeout, client.Token);
        using var connection = await AcceptRequestAsync(waiting);
        _clock.Advance(TimeSpan.FromSeconds(10));
        await client.CancelAsync();

        Assert.Equal(VerdictKind.Unverifiable, (await verdict).Kind);
        Assert.Empty(check.SilentServers);
    }

    [Fact]
    public async Task A_client_that_gives_up_at_once_is_no_outage()
    {
        using var silent = Listen("127.0.0.1");
        using CancellationTokenSource client = new();

        var verdict = Create($"{TwoServers} {SimpleBind}").RunAsync(s_timeout, client.Token);
        using var connection = await AcceptRequestAsync(silent);
        await client.CancelAsync();

        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => verdict);
    }

    /// <summary>But for its one flaw, each response would accept the password.</summary>
    [Theory]
    [InlineData("300C02010261070A010004000400" + "300C02010161070A013104000400", "invalid credentials")]
    [InlineData("300C02010061070A010004000400", "closed the connection")]
    [InlineData("300C02010165070A010004000400", "unexpected response")]
    [InlineData("310C02010161070A010004000400", "does not speak LDAP")]
    [InlineData("308002010161070A0100040004000000", "does not speak LDAP")]
    [InlineData("3085000000000C02010161070A010004000400", "does not speak LDAP")]
    [InlineData("30847FFFFFFF02010161070A010004000400", "too long")]
    public async Task Only_a_valid_response_to_the_bind_itself_counts(string response, string reason)
    {
        using var listener = Listen("127.0.0.1");
        var verdict = CheckAsync($"{TwoServers} {SimpleBind}");
        using var connection = await AcceptRequestAsync(listener);

        await connection.SendAsync(Convert.FromHexString(response));
        connection.Shutdown(SocketShutdown.Send);

        Assert.Contains(reason, (await verdict).Reason, StringComparison.Ordinal);
    }

    /// <summary>A TLS handshake begins with the byte 0x16.</summary>
    [Theory]
    [InlineData("00", 0x16)]
    [InlineData("02", -1)]
    public async Task With_ldaptls_nothing_but_the_request_for_TLS_is_sent_unencrypted(string result, int nextByte)
    {
        using var listener = Listen("127.0.0.1");
        var verdict = CheckAsync($"{TwoServers} {SimpleBind} ldaptls=1");
        await using NetworkStream stream = new(await listener.AcceptSocketAsync(), ownsSocket: true);
        var request = new byte[31];
        await stream.ReadExactlyAsync(request);
        Assert.Equal("1.3.6.1.4.1.1466.20037"u8, request.AsSpan(9));

        await stream.WriteAsync(Convert.FromHexString($"300C02010178070A01{result}04000400"));

        Assert.Equal(nextByte, await stream.ReadAsync(request) == 0 ? -1 : request[0]);
        stream.Close();
        Assert.Equal(VerdictKind.Unavailable, (await verdict).Kind);
    }

    /// <summary>@ is a folder with the server's authority in ours/, and another one in other/.</summary>
    [Theory]
    [InlineData("", "UntrustedRoot|PartialChain")]
    [InlineData("TLS_CACERT @/ours/ca.pem", null)]
    [InlineData("TLS_CACERT @/other/ca.pem", "UntrustedRoot|PartialChain")]
    [InlineData("TLS_CACERT @/ours", "ours")]
    [InlineData("TLS_CACERT @/missing\nTLS_CACERTDIR @/ours", "missing")]
    [InlineData("tls_cacertdir\t@/ours", null)]
    [InlineData("TLS_CACERTDIR @/other", "UntrustedRoot|PartialChain")]
    [InlineData("TLS_CACERT @/other/ca.pem\nTLS_CACERTDIR @/ours", null)]
    [InlineData("TLS_CACERT @/ours/ca.pem\nTLS_CACERTDIR @/missing", null)]
    [InlineData("TLS_REQCERT never", null)]
    [InlineData("TLS_REQCERT NEVER", null)]
    [InlineData("TLS_REQCERT Allow", null)]
    [InlineData("TLS_REQCERT try", "UntrustedRoot|PartialChain")]
    [InlineData("#TLS_REQCERT never", "UntrustedRoot|PartialChain")]
    [InlineData("TLS_REQCERT never\nTLS_REQCERT DEMAND", "UntrustedRoot|PartialChain")]
    public async Task Ldap_conf_decides_which_servers_are_trusted(string settings, string? error)
    {
        await using FakeLdapServer directory = new(_port) { Certificate = Certificates.Server };
        using TempFolder folder = new();
        Directory.CreateDirectory(folder["ours"]);
        Directory.CreateDirectory(folder["other"]);
        folder.Write("ours/ca.pem", Certificates.Authority.ExportCertificatePem());
        folder.Write("ours/invalid.pem", "-----BEGIN CERTIFICATE-----\nAAAA\n-----END CERTIFICATE-----\n");
        File.CreateSymbolicLink(folder["ours/removed.0"], "nothing");
        folder.Write("other/ca.pem", Certificates.OtherAuthority.ExportCertificatePem());
        var file = folder.Write("ldap.conf", settings.Replace("@", folder[""], StringComparison.Ordinal));

        Environment.SetEnvironmentVariable("LDAPCONF", file);
        var verdict = await CheckAsync($"ldapurl=ldaps://127.0.0.1:{_port}/dc=x");
        Environment.SetEnvironmentVariable("LDAPCONF", null);

        Assert.Matches(error ?? "^$", verdict.Reason);
        Assert.Equal(error is null ? VerdictKind.Accepted : VerdictKind.Unavailable, verdict.Kind);
    }

    [Fact]
    public void Authorities_are_parsed_again_only_after_a_change()
    {
        using TempFolder folder = new();
        LdapAuthorities authorities = new();
        Directory.CreateDirectory(folder["certs"]);
        Assert.Null(authorities.Load(null, folder["certs"]));
        var file = folder.Write("ca.pem", Certificates.Authority.ExportCertificatePem());
        var link = File.CreateSymbolicLink(folder["link"], file).FullName;

        var first = authorities.Load(link, folder["certs"]);
        Assert.Same(first, authorities.Load(link, folder["certs"]));

        folder.Write("ca.pem", Certificates.OtherAuthority.ExportCertificatePem());
        File.SetLastWriteTimeUtc(file, DateTime.UnixEpoch);
        Assert.Equal("CN=Other Authority", Assert.Single(authorities.Load(link, folder["certs"])!).Subject);
        folder.Write("certs/new.pem", Certificates.Authority.ExportCertificatePem());
        Assert.Equal(2, authorities.Load(link, folder["certs"])!.Count);
    }

    private static async Task<Socket> AcceptRequestAsync(TcpListener listener)
    {
        var connection = await listener.AcceptSocketAsync();
        Assert.NotEqual(0, await connection.ReceiveAsync(new byte[1000]));
        return connection;
    }

    private TcpListener Listen(string address)
    {
        TcpListener listener = new(IPAddress.Parse(address), _port);
        listener.Start();
        return listener;
    }

    private LdapCheck Create(string options, string password = "sesame") =>
        new(LdapOptions.Parse(options, out _)!, "erin", password, _clock);

    private Task<PasswordVerdict> CheckAsync(string options, string password = "sesame") =>
        Create(options, password).RunAsync(s_timeout, CancellationToken.None);

    private sealed class SteppedClock : TimeProvider
    {
        private readonly Channel<(TimeSpan DueTime, Action Fire)> _timers = Channel.CreateUnbounded<(
            TimeSpan,
            Action
        )>();
        private readonly List<(TimeSpan DueTime, Action Fire)> _pending = [];
        private long _ticks;

        public override long TimestampFrequency => TimeSpan.TicksPerSecond;

        public override long GetTimestamp() => Interlocked.Read(ref _ticks);

        public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
        {
            _timers.Writer.TryWrite((dueTime, () => callback(state)));
            return base.CreateTimer(callback, state, Timeout.InfiniteTimeSpan, period);
        }

        internal void Advance(TimeSpan time) => Interlocked.Add(ref _ticks, time.Ticks);

        /// <summary>Waits for the first timer with this duration, and lets that time pass for it alone.</summary>
        internal async Task ExpireAsync(TimeSpan dueTime)
        {
            while (!_pending.Exists(timer => timer.DueTime == dueTime))
                _pending.Add(await _timers.Reader.ReadAsync());
            Advance(dueTime);
            _pending.Find(timer => timer.DueTime == dueTime).Fire();
        }
    }
}
