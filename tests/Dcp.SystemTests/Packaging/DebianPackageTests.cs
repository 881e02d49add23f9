using Dcp.SystemTests.Support;

namespace Dcp.SystemTests.Packaging;

/// <summary>Installs the Debian package on complete hosts of each supported release.</summary>
[Trait("Category", "Slow")]
public sealed class DebianPackageTests
{
    private const string PackagePath = "/tmp/package.deb";
    private const string ToolsPackagePath = "/tmp/tools.deb";
    private const string MainPidCommand = "systemctl show --property MainPID --value";

    /// <summary>Starts a client that sends queries continuously while /run/stay exists.</summary>
    private const string StartClientScript = """
        touch /run/stay
        while [ -e /run/stay ]; do echo 'select 1;'; sleep 0.1; done |
            PGPASSWORD=secret psql -h localhost -p 6432 -U app -v ON_ERROR_STOP=1 -At postgres >>/run/answers 2>&1 &
        until grep -q 1 /run/answers; do sleep 0.1; done
        """;

    /// <summary>Checks that the client still gets results and no errors, and stops it.</summary>
    private const string CheckClientScript = """
        : >/run/answers
        sleep 1
        grep -q 1 /run/answers && rm /run/stay && ! grep -v 1 /run/answers
        """;

    [Theory]
    [InlineData("bookworm")]
    [InlineData("trixie")]
    public async Task The_package_installs_upgrades_without_losing_clients_and_purges_cleanly(string release)
    {
        await using var host = await StartAsync(release);
        await host.RunAsync("systemctl disable --now pgbouncer");
        await host.RunAsync($"dpkg --install {PackagePath}");

        Assert.Equal("active", await host.RunAsync("systemctl is-active dcp"));
        Assert.EndsWith(
            await host.RunAsync("dcp --version"),
            await host.RunAsync("dcp admin --config /etc/dcp/dcp.ini SHOW VERSION"),
            StringComparison.Ordinal
        );
        await host.RunAsync("runuser -u dcp -- dcp check /etc/dcp/dcp.ini");
        Assert.Equal("640 root dcp", await host.RunAsync("stat -c '%a %U %G' /etc/dcp/* | uniq"));
        // dpkg would ask about an edited conffile whenever a release changes it.
        Assert.DoesNotContain(
            "dcp.ini",
            await host.RunAsync("dpkg-query -Wf '${Conffiles}' dcp"),
            StringComparison.Ordinal
        );
        Assert.Contains("serve FILE", await host.RunAsync("man dcp"), StringComparison.Ordinal);
        Assert.Contains("pool_mode", await host.RunAsync("man dcp.ini"), StringComparison.Ordinal);
        Assert.Equal("pooler\nvip", await host.RunAsync("crm_resource --list-agents ocf:dcp | sort | grep ."));
        await host.RunAsync("logrotate --force /etc/logrotate.d/dcp");

        await host.RunAsync("echo '\"app\" \"secret\"' >>/etc/dcp/userlist.txt && systemctl reload dcp");
        await host.RunAsync(StartClientScript);
        var oldPid = await host.RunAsync($"{MainPidCommand} dcp");
        await host.RunAsync("echo '; edited' >>/etc/dcp/dcp.ini");
        await host.RunAsync($"dpkg --install {PackagePath}");
        Assert.Equal("; edited", await host.RunAsync("tail -n 1 /etc/dcp/dcp.ini"));
        Assert.NotEqual(oldPid, await host.RunAsync($"{MainPidCommand} dcp"));
        await host.RunAsync(CheckClientScript);

        Assert.Contains("Requires the dcp-tools package", await host.RunAsync("dcp help"), StringComparison.Ordinal);
        await host.RunAsync($"dpkg --install {ToolsPackagePath}");
        Assert.DoesNotContain("dcp-tools", await host.RunAsync("dcp help"), StringComparison.Ordinal);
        Assert.Contains("flights:", await host.RunAsync("dcp workload list"), StringComparison.Ordinal);

        await host.RunAsync("dpkg --purge dcp-tools dcp");
        Assert.Equal(
            "",
            await host.RunAsync(
                "find / -xdev -name '*dcp*' -not -path '/var/cache/man/*'; find /run -name '*dcp*'; "
                    + "getent passwd dcp; getent group dcp; true"
            )
        );
    }

    [Fact]
    public async Task The_service_supports_socket_activation()
    {
        await using var host = await StartAsync("bookworm");
        await host.RunAsync("systemctl disable --now pgbouncer");
        await host.RunAsync($"dpkg --install {PackagePath}");
        await host.RunAsync("systemctl disable --now dcp; systemctl enable --now dcp.socket");
        await host.RunAsync("echo '\"app\" \"secret\"' >>/etc/dcp/userlist.txt");
        const string queryCommand = "PGPASSWORD=secret psql -h localhost -p 6432 -U app -Atc 'select 1' postgres";

        Assert.Equal("1", await host.RunAsync(queryCommand));
        await host.RunAsync($"dpkg --install {PackagePath}");
        await host.RunAsync("systemctl stop dcp");
        Assert.Equal("1", await host.RunAsync(queryCommand));
        Assert.Equal("active", await host.RunAsync("systemctl is-active dcp"));
        await host.RunAsync("test -S /run/dcp/.s.PGSQL.6432");
    }

    [Theory]
    [InlineData("bookworm")]
    [InlineData("trixie")]
    public async Task System_passwords_work_with_the_manual_s_setting_and_after_the_executable_is_replaced(
        string release
    )
    {
        var manual = await File.ReadAllLinesAsync(Path.Combine(DcpBinary.Root, "docs", "authentication.md"));
        var setting = manual
            .Single(line => line.Contains("systemctl edit dcp", StringComparison.Ordinal))
            .Split('`')
            .Single(text => text.Contains('=', StringComparison.Ordinal));
        await using var host = await StartAsync(release);
        await host.RunAsync("systemctl disable --now pgbouncer");
        await host.RunAsync($"dpkg --install {PackagePath}");
        await host.RunAsync(
            """
            useradd app && echo app:secret | chpasswd
            printf 'auth required pam_unix.so\naccount required pam_unix.so\n' >/etc/pam.d/pgbouncer
            sed -i '/^auth_type/d; s/^\[pgbouncer\]/&\nauth_type = pam/' /etc/dcp/dcp.ini
            systemctl restart dcp
            """
        );
        const string query = "psql -h localhost -p 6432 -U app -Atc 'select 1' postgres";
        Assert.NotEqual(0, (await host.TryRunAsync($"PGPASSWORD=secret {query}")).ExitCode);

        await host.RunAsync(
            $"""
            mkdir /etc/systemd/system/dcp.service.d
            printf '[Service]\n{setting}\n' >/etc/systemd/system/dcp.service.d/override.conf
            systemctl daemon-reload && systemctl restart dcp
            ln -sf /bin/false /usr/bin/dcp
            """
        );

        Assert.Equal("1", await host.RunAsync($"PGPASSWORD=secret {query}"));
        var refusal = await host.TryRunAsync($"PGPASSWORD=guess {query}");
        Assert.Contains("password authentication failed", refusal.Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_package_replaces_a_running_PgBouncer_and_can_be_rolled_back()
    {
        await using var host = await StartAsync("bookworm");
        await host.RunAsync(
            """
            echo '"app" "secret"' >>/etc/pgbouncer/userlist.txt
            sed -i 's/^\[databases\]/&\npostgres = host=127.0.0.1/' /etc/pgbouncer/pgbouncer.ini
            systemctl reload pgbouncer
            """
        );
        await host.RunAsync($"dpkg --install {PackagePath}");
        Assert.Equal("disabled", (await host.TryRunAsync("systemctl is-enabled dcp")).Output.Trim());

        await host.RunAsync(StartClientScript);
        await host.RunAsync(@"sed -i 's/^\[pgbouncer\]/&\ndefaults = pgbouncer/' /etc/pgbouncer/pgbouncer.ini");
        await host.RunAsync("dcp-as-pgbouncer on");
        Assert.Equal("pgbouncer.service runs dcp", await host.RunAsync("dcp-as-pgbouncer status"));
        Assert.Contains("dcp", await GetVersionAsync(host), StringComparison.Ordinal);
        await host.RunAsync(CheckClientScript);
        Assert.Equal("", await host.RunAsync("find /run/postgresql/ -name '*.dcp'"));

        foreach (var rollback in (string[])["dcp-as-pgbouncer off", "dpkg --remove dcp"])
        {
            var refusal = await host.TryRunAsync(rollback);
            Assert.Equal(1, refusal.ExitCode);
            Assert.Matches(@"pgbouncer\.ini:\d+: defaults: unknown parameter", refusal.Error);
            Assert.Contains("dcp", await GetVersionAsync(host), StringComparison.Ordinal);
        }

        await host.RunAsync("sed -i '/^defaults =/d' /etc/pgbouncer/pgbouncer.ini");
        await host.RunAsync("dpkg --purge dcp");
        Assert.DoesNotContain("dcp", await GetVersionAsync(host), StringComparison.Ordinal);
        Assert.Equal("active", await host.RunAsync("systemctl is-active pgbouncer"));
        Assert.Equal("", await host.RunAsync("dpkg-divert --list '*pgbouncer*'"));
    }

    private static Task<string> GetVersionAsync(DebianHost host) =>
        host.RunAsync(
            "runuser -u postgres -- psql -h /var/run/postgresql -p 6432 -U pgbouncer -Atc 'show version' pgbouncer"
        );

    private static async Task<DebianHost> StartAsync(string release)
    {
        var (serverPackage, toolsPackage) = (
            await DebianPackages.FindAsync("dcp"),
            await DebianPackages.FindAsync("dcp-tools")
        );
        var host = await DebianHost.StartAsync(release);
        try
        {
            await host.CopyAsync(serverPackage, PackagePath);
            await host.CopyAsync(toolsPackage, ToolsPackagePath);
            // The tests' clients log in with this role.
            await host.RunAsync("runuser -u postgres -- psql -qc \"create role app login password 'secret'\"");
            return host;
        }
        catch
        {
            await host.DisposeAsync();
            throw;
        }
    }
}
