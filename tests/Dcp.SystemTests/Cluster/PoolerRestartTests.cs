using Dcp.SystemTests.Support;

namespace Dcp.SystemTests.Cluster;

/// <summary><c>dcp cluster restart</c> on the hosts of a lab.</summary>
public sealed class PoolerRestartTests
{
    /// <summary>Root can read this key, but dcp's account cannot.</summary>
    private const string AddUnreadableKey = """
        set -e
        mkdir /etc/secret && cd /etc/secret
        openssl req -x509 -newkey rsa:2048 -nodes -days 300 -subj /CN=dcp -keyout key.pem -out certificate.pem
        chmod 600 key.pem
        printf '%s\n' '[pgbouncer]' 'user = postgres' 'client_tls_sslmode = require' \
            "client_tls_key_file = $PWD/key.pem" "client_tls_cert_file = $PWD/certificate.pem" >>/etc/dcp/dcp.ini
        """;

    [Fact]
    public async Task An_unreadable_key_is_named_before_a_restart_and_a_forced_restart_fails()
    {
        await using var lab = await LabScope.UpAsync();
        await lab.WaitUntilHealthyAsync();
        (await lab.ExecAsync("ha2", "sh", "-c", AddUnreadableKey)).EnsureSuccess();

        var check = await lab.RunDcpAsync("ha2", "check", "/etc/dcp/dcp.ini");
        var refused = await lab.RunDcpAsync("ha2", "cluster", "restart");
        var forced = await lab.RunDcpAsync("ha2", "cluster", "restart", "--force");

        Assert.Contains("account postgres cannot read /etc/secret/key.pem", check.Error, StringComparison.Ordinal);
        Assert.Equal((1, 3), (refused.ExitCode, forced.ExitCode));
        Assert.Contains("would not start or serve clients", refused.Error, StringComparison.Ordinal);
        Assert.Contains("did not start again on ha2", forced.Error, StringComparison.Ordinal);
    }
}
