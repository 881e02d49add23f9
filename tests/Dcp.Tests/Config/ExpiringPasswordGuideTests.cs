using System.Net;
using Dcp.Server.Config;
using Dcp.Tests.Conventions;

namespace Dcp.Tests.Config;

/// <summary>The samples for cloud services cannot run here, but they must fit dcp and its service.</summary>
public sealed class ExpiringPasswordGuideTests
{
    private const string Page = "docs/expiring-passwords.md";

    private static readonly Sample[] s_samples = [.. Sample.Parse(Page, Repository.Read(Page))];

    [Fact]
    public void Every_entry_is_valid_and_an_IP_address_does_not_need_verify_full()
    {
        foreach (var sample in s_samples.Where(sample => sample.Language == "ini"))
        {
            var entries = sample.Text.Split("[pgbouncer]")[0];
            var (config, problems) = ConfigLoader.LoadText($"{entries}[pgbouncer]\n", Page);

            Assert.True(config is not null, string.Join('\n', problems));
            if (config.Databases.Values.Any(entry => IPAddress.TryParse(entry.Host, out _)))
                Assert.Contains("server_tls_sslmode = verify-ca", sample.Text, StringComparison.Ordinal);
        }
    }

    [Fact]
    public void The_commands_get_a_home_that_the_service_may_write() =>
        Assert.Contains(s_samples, sample =>
            sample.Text.Contains("StateDirectory=dcp\n", StringComparison.Ordinal)
            && sample.Text.Contains("HOME=/var/lib/dcp\n", StringComparison.Ordinal)
        );
}
