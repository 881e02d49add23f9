using Dcp.Server.Config;
using Dcp.Tests.Conventions;

namespace Dcp.Tests.Config;

/// <summary>The samples for cloud services cannot run here, but they must fit dcp and its service.</summary>
public sealed class ExpiringPasswordGuideTests
{
    private const string PagePath = "docs/managed-databases.md";

    private static readonly Sample[] s_samples = [.. Sample.Parse(PagePath, Repository.Read(PagePath))];

    [Fact]
    public void Every_providers_command_is_valid()
    {
        string[] commands =
        [
            .. from line in Repository.Read(PagePath).Split("### Providers")[1].Split('\n')
            let cells = line.Split(" | ")
            where cells is [_, ['`', ..], _] && cells[0] != "| provider"
            select cells[1].Trim('`'),
        ];

        Assert.Equal(4, commands.Length);
        Assert.All(commands, command =>
        {
            var text = $"[databases]\napp = host=pg1 user=app password_command='{command}'\n[pgbouncer]\n";
            var (config, problems) = ConfigLoader.LoadText(text, PagePath);
            Assert.True(config is not null, string.Join('\n', problems));
        });
    }

    [Fact]
    public void The_systemd_sample_gives_password_commands_a_writable_HOME() =>
        Assert.Contains(s_samples, sample =>
            sample.Text.Contains("StateDirectory=dcp\n", StringComparison.Ordinal)
            && sample.Text.Contains("HOME=/var/lib/dcp\n", StringComparison.Ordinal)
        );
}
