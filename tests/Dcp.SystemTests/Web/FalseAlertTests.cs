using System.Diagnostics;
using System.Net;
using Dcp.SystemTests.LoadBalancing;
using Dcp.SystemTests.Support;
using static Dcp.SystemTests.Web.MonitoredSite;

namespace Dcp.SystemTests.Web;

/// <summary>States that must not wake an operator. They mostly wait, so they run side by side.</summary>
[Trait("Category", "Slow")]
public sealed class FalseAlertTests
{
    private const string QueryCheck = $"check=query check_user={Users.Scram}";

    /// <summary>Patroni's default time for a leader's lease.</summary>
    private static readonly TimeSpan s_interruption = TimeSpan.FromSeconds(30);

    [Fact]
    public Task No_healthy_installation_raises_an_alert() =>
        Task.WhenAll(
            PlayAsync("one busy host", site => StayHealthyAsync(site)),
            PlayAsync("no clients", site => StayHealthyAsync(site, hasClients: false)),
            PlayAsync("a checked standby", async site =>
            {
                await site.AddStandbyAsync(QueryCheck);
                return await StayHealthyAsync(site);
            }),
            PlayAsync("Patroni's standby", UsePatroniAsync),
            PlayAsync("localhost without IPv6", UseLocalhostAsync),
            PlayAsync("a disabled spare", AddSpareAsync),
            PlayAsync("a host in maintenance", StartMaintenanceAsync),
            PlayAsync("a six-day certificate", site =>
            {
                site.Config.Settings["client_tls_sslmode"] = "allow";
                site.Config.Settings["client_tls_cert_file"] = site.Certificates.Write("six-day-leaf lower");
                site.Config.Settings["client_tls_key_file"] = site.Certificates.KeyPath;
                return StayHealthyAsync(site);
            })
        );

    [Fact]
    public Task Planned_work_and_clients_mistakes_raise_nothing_critical() =>
        Task.WhenAll(
            PlayAsync("a pause, in which the database restarts", PauseAsync),
            PlayAsync("a failover", FailOverAsync),
            PlayAsync("an upgrade", async site =>
            {
                await site.StartAsync();
                await site.UpgradeAsync();
                return await site.ExpectNothingCriticalAsync();
            }),
            PlayAsync("one failed run of password_command", FailOneRenewalAsync),
            PlayAsync("a name with an address that this host lacks", ListenOnNameAsync),
            PlayAsync("wrong passwords", site => MakeMistakesAsync(site, () => site.TryRequestAsync("password=wrong"))),
            PlayAsync("unknown databases", site => MakeMistakesAsync(site, () => site.TryRequestAsync("dbname=shop"))),
            PlayAsync("unknown databases of a wildcard entry", site =>
            {
                site.Config.Databases["*"] = site.Config.Databases["app"];
                return MakeMistakesAsync(site, () => site.TryRequestAsync("dbname=shop"));
            }),
            PlayAsync("another protocol", site =>
                MakeMistakesAsync(site, () =>
                    Tool.RunAsync("curl", ["-m", "4", $"http://127.0.0.1:{site.Pooler.Port}"])
                )
            )
        );

    private static async Task<string> StayHealthyAsync(
        MonitoredSite site,
        PrivateHosts? hosts = null,
        bool hasClients = true
    )
    {
        await site.StartAsync(hosts, hasClients);
        return await ExpectNoAlertAsync(site);
    }

    private static async Task<string> ExpectNoAlertAsync(MonitoredSite site)
    {
        await site.ExpectNothingCriticalAsync();
        Assert.Equal(0, await site.CountTargetsDownAsync());
        return await site.ExpectForecastAsync();
    }

    /// <summary>Patroni's /primary answers 503 on a standby, which therefore gets no connection.</summary>
    private static async Task<string> UsePatroniAsync(MonitoredSite site)
    {
        var leader = site.Own(new HealthEndpoint("/primary"));
        site.Own(new HealthEndpoint(IPAddress.Parse("127.0.0.2"), leader.Port));
        site.Config.Databases["app"] =
            $"host=127.0.0.1,127.0.0.2 port={site.Database.Port} target_session_attrs=read-write "
            + $"check=http://:{leader.Port}/primary inter=1s fall=2 rise=1";
        return await StayHealthyAsync(site);
    }

    private static async Task<string> UseLocalhostAsync(MonitoredSite site)
    {
        await PrivateHosts.SkipIfUnavailableAsync();
        using PrivateHosts hosts = new();
        hosts.Set("::1 localhost");
        site.Config.Databases["app"] = $"host=localhost port={site.Database.Port}";
        return await StayHealthyAsync(site, hosts);
    }

    private static Task<string> AddSpareAsync(MonitoredSite site)
    {
        site.Config.ExtraSections = $"""
            [frontend in]
            bind = 127.0.0.1:{Ports.Reserve()}
            server main = 127.0.0.1:{site.Database.Port} check
            server spare = 127.0.0.1:{Ports.Reserve()} check disabled
            """;
        return StayHealthyAsync(site);
    }

    private static async Task<string> StartMaintenanceAsync(MonitoredSite site)
    {
        var standby = await site.AddStandbyAsync(QueryCheck);
        await site.StartAsync();
        (await site.Pooler.ConsoleAsync($"SET TARGET app/127.0.0.1:{standby.Port} STATE maint")).EnsureSuccess();
        await standby.StopAsync();
        return await ExpectNoAlertAsync(site);
    }

    private static async Task<string> PauseAsync(MonitoredSite site)
    {
        await site.StartAsync();
        (await site.Pooler.ConsoleAsync("PAUSE app")).EnsureSuccess();
        var pause = Delay.ElapseAsync(s_interruption);
        await site.Database.StopAsync();
        await site.Database.RestartAsync();
        await pause;
        (await site.Pooler.ConsoleAsync("RESUME app")).EnsureSuccess();
        return await site.ExpectNothingCriticalAsync();
    }

    private static async Task<string> FailOverAsync(MonitoredSite site)
    {
        var standby = await site.AddStandbyAsync(QueryCheck);
        await site.StartAsync();
        await site.Database.StopAsync();
        await Delay.ElapseAsync(s_interruption);
        await standby.PromoteAsync();
        return await site.ExpectNothingCriticalAsync();
    }

    /// <summary>A new server connection starts the renewal, and still logs in with the last password.</summary>
    private static async Task<string> FailOneRenewalAsync(MonitoredSite site)
    {
        using SharedTempDirectory files = new();
        await File.WriteAllTextAsync(files["password"], Users.Password, TestContext.Current.CancellationToken);
        site.Config.Databases["app"] +=
            $" user={Users.Scram} password_command='cat {files["password"]}' password_lifetime=120s";
        await site.StartAsync(hasClients: false);
        var fetchedAt = Stopwatch.GetTimestamp();
        await using var holder = await site.Pooler.ConnectAsync(user: Users.Scram);
        await holder.ExecuteAsync("create temp table pins_the_only_server ()");
        File.Delete(files["password"]);
        await Delay.ElapseAsync(TimeSpan.FromSeconds(91) - Stopwatch.GetElapsedTime(fetchedAt));

        Assert.True(await site.TryRequestAsync());
        await site.Pooler.WaitForProblemAsync("password|");
        return await site.ExpectNothingCriticalAsync();
    }

    /// <summary>As with localhost on a host whose IPv6 is switched off.</summary>
    private static async Task<string> ListenOnNameAsync(MonitoredSite site)
    {
        await PrivateHosts.SkipIfUnavailableAsync();
        using PrivateHosts hosts = new();
        hosts.Set("203.0.113.201 localhost");
        site.Config.Settings["listen_addr"] = "localhost";
        await site.StartAsync(hosts);
        await site.Pooler.WaitForProblemAsync("listen|");
        return await site.ExpectNothingCriticalAsync();
    }

    /// <summary>The mistakes continue while the test looks for alerts, so even a pending one fails it.</summary>
    private static async Task<string> MakeMistakesAsync(MonitoredSite site, Func<Task> makeMistake)
    {
        await site.StartAsync(hasClients: false);
        site.Repeat(makeMistake);
        await Delay.ElapseAsync(s_interruption);
        return await site.ExpectNothingCriticalAsync();
    }
}
