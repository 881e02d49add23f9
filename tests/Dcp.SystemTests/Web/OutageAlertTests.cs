using System.Net;
using Dcp.SystemTests.LoadBalancing;
using Dcp.SystemTests.Support;
using static Dcp.SystemTests.Web.MonitoredSite;

namespace Dcp.SystemTests.Web;

/// <summary>Faults with which requests fail, or soon would. They mostly wait, so they run side by side.</summary>
[Trait("Category", "Slow")]
public sealed class OutageAlertTests
{
    private const string NoTargetUp = "DcpNoTargetUp";
    private const string CriticalProblem = "DcpCriticalProblem";

    [Fact]
    public Task Every_outage_raises_an_alert() =>
        Task.WhenAll(
            PlayAsync("the database is down", StopDatabaseAsync),
            PlayAsync("the database is frozen", FreezeDatabaseAsync),
            PlayAsync("the database's name does not resolve", MistypeHostAsync),
            PlayAsync("the database rejects dcp's password", site =>
                RejectLoginsAsync(site, $"alter role {Users.Scram} password 'rotated'")
            ),
            PlayAsync("the database is full", site => RejectLoginsAsync(site, "alter database app connection limit 0")),
            PlayAsync("the database's certificate is not trusted", DistrustDatabaseAsync),
            PlayAsync("there is no primary", StopPrimaryAsync),
            PlayAsync("max_client_conn is full", FillClientLimitAsync),
            PlayAsync("dcp's certificate has expired", ExpireCertificateAsync),
            PlayAsync("writes reach a standby", WriteToStandbyAsync),
            PlayAsync("the database is down behind a proxy", StopBehindProxyAsync),
            PlayAsync("password_command always fails", BreakPasswordCommandAsync),
            PlayAsync("a standby is down behind Patroni", StopBehindPatroniAsync)
        );

    private static async Task<string> StopDatabaseAsync(MonitoredSite site)
    {
        await site.StartAsync();
        await site.Database.StopAsync();
        var result = await site.ExpectAlertAsync(NoTargetUp, "subject='app'");
        Assert.Equal(1, await site.CountTargetsDownAsync());
        return result;
    }

    private static async Task<string> FreezeDatabaseAsync(MonitoredSite site)
    {
        await site.StartAsync();
        site.Database.Freeze(true);
        try
        {
            return await site.ExpectAlertAsync(NoTargetUp);
        }
        finally
        {
            site.Database.Freeze(false);
        }
    }

    private static async Task<string> MistypeHostAsync(MonitoredSite site)
    {
        await PrivateHosts.SkipIfUnavailableAsync();
        using PrivateHosts hosts = new();
        await site.StartAsync(hosts);
        site.Config.Databases["app"] = $"host=db.invalid port={site.Database.Port}";
        await site.Pooler.ReloadAsync(site.Config);
        return await site.ExpectAlertAsync(NoTargetUp, "subject='app'");
    }

    private static async Task<string> RejectLoginsAsync(MonitoredSite site, string sql)
    {
        await site.StartAsync();
        await site.AlterDatabaseAsync(sql);
        return await site.ExpectAlertAsync(CriticalProblem, "kind='login'");
    }

    private static async Task<string> DistrustDatabaseAsync(MonitoredSite site)
    {
        await site.StartAsync();
        site.Config.Settings["server_tls_sslmode"] = "verify-full";
        site.Config.Settings["server_tls_ca_file"] = site.Certificates.Write("root");
        await site.Pooler.ReloadAsync(site.Config);
        return await site.ExpectAlertAsync(CriticalProblem);
    }

    private static async Task<string> StopPrimaryAsync(MonitoredSite site)
    {
        await site.AddStandbyAsync($"check=query check_user={Users.Scram}");
        await site.StartAsync();
        await site.Database.StopAsync();
        var result = await site.ExpectAlertAsync(NoTargetUp, "subject='app'");
        await site.ExpectAlertAsync("DcpTargetDown", $"subject='127.0.0.1:{site.Database.Port}'");
        Assert.Equal(1, await site.CountTargetsDownAsync());
        return result;
    }

    private static async Task<string> FillClientLimitAsync(MonitoredSite site)
    {
        const int Limit = 10;
        await site.StartAsync();
        for (var i = 0; i < Limit; i++)
            site.Own(await site.Pooler.ConnectAsync(user: Users.Scram));
        (await site.Pooler.ConsoleAsync($"SET max_client_conn = {Limit}")).EnsureSuccess();
        return await site.ExpectAlertAsync(CriticalProblem, "kind='clients'");
    }

    private static async Task<string> ExpireCertificateAsync(MonitoredSite site)
    {
        site.Config.Settings["client_tls_sslmode"] = "allow";
        site.Config.Settings["client_tls_cert_file"] = site.Certificates.Write("leaf lower upper");
        site.Config.Settings["client_tls_key_file"] = site.Certificates.KeyPath;
        site.ClientKeys = $"sslmode=verify-ca sslrootcert={site.Certificates.Write("root")}";
        await site.StartAsync();
        site.Config.Settings["client_tls_cert_file"] = site.Certificates.Write("expired-leaf lower upper");
        await site.Pooler.ReloadAsync(site.Config);
        return await site.ExpectAlertAsync(CriticalProblem, "kind='certificate'");
    }

    /// <summary>A frontend accepts each connection, and closes it if its server is down.</summary>
    private static async Task<string> StopBehindProxyAsync(MonitoredSite site)
    {
        var port = Ports.Reserve();
        var proxy = PoolerConfig.For(site.Database);
        proxy.ExtraSections = $"[frontend in]\nbind = 127.0.0.1:{port}\nserver one = 127.0.0.1:{site.Database.Port}\n";
        site.Own(await DcpProcess.StartAsync(proxy));
        site.Config.Databases["app"] = $"host=127.0.0.1 port={port}";
        await site.StartAsync();
        await site.Database.StopAsync();
        var result = await site.ExpectAlertAsync(CriticalProblem, "kind='pool'");
        Assert.Contains(
            "The last login failed",
            await site.Pooler.WaitForProblemAsync("pool|"),
            StringComparison.Ordinal
        );
        return result;
    }

    private static async Task<string> BreakPasswordCommandAsync(MonitoredSite site)
    {
        await site.StartAsync();
        site.Config.Databases["app"] += $" user={Users.Scram} password_command=/bin/false";
        await site.Pooler.ReloadAsync(site.Config);
        await site.AlterDatabaseAsync("select 1");
        return await site.ExpectAlertAsync(CriticalProblem, "kind='password'");
    }

    /// <summary>Clients are still served, but the next failover would have no host.</summary>
    private static async Task<string> StopBehindPatroniAsync(MonitoredSite site)
    {
        var leader = site.Own(new HealthEndpoint("/primary"));
        site.Own(
            new HealthEndpoint(IPAddress.Parse("127.0.0.2"), leader.Port)
            {
                ErrorBody = """{"state": "start failed", "role": "replica"}""",
            }
        );
        site.Config.Databases["app"] =
            $"host=127.0.0.1,127.0.0.2 port={site.Database.Port} target_session_attrs=read-write "
            + $"check=http://:{leader.Port}/primary inter=1s fall=2 rise=1";
        await site.StartAsync();
        await site.Pooler.WaitForProblemAsync("target|");
        return await site.ExpectForecastAsync("DcpTargetDown");
    }

    private static async Task<string> WriteToStandbyAsync(MonitoredSite site)
    {
        var standby = await site.AddStandbyAsync("");
        await site.StartAsync();
        site.Config.Databases["app"] = $"host=127.0.0.1 port={standby.Port}";
        await site.Pooler.ReloadAsync(site.Config);
        await site.Pooler.WaitForProblemAsync("standby|");
        return await site.ExpectForecastAsync("DcpHostProblem");
    }
}
