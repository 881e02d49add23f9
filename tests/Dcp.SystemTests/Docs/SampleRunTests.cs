using System.Text;
using Dcp.SystemTests.Runbook;
using Dcp.SystemTests.Support;
using Dcp.Tests.Conventions;
using Dcp.Workload.Database;

namespace Dcp.SystemTests.Docs;

/// <summary>
/// Runs the samples of README and guides as they are printed, in the order of the pages, on a host of their own: see
/// <c>host.sh</c>.
/// </summary>
public sealed class SampleRunTests
{
    /// <summary>The other pages use the dcp that this one starts.</summary>
    private const string FirstPage = "docs/concepts.md";

    /// <summary>More clients than max_client_conn's default, which the first page's file must raise.</summary>
    private const string ManyClientsCommand =
        "PGPASSWORD=secret pgbench -n -c 120 -t 1 -f <(echo 'select 1') -h 127.0.0.1 -p 6432 -U app app";

    [Fact]
    public async Task Every_sample_that_one_machine_can_run_works_as_printed()
    {
        Assert.SkipWhen(Environment.UserName != "root", "namespaces need root");
        using SharedTempDirectory scratch = new();
        var dcpPath = await DcpBinary.GetPathAsync();
        Dictionary<string, string> environment = new()
        {
            ["SCRATCH"] = scratch[""].TrimEnd('/'),
            ["DCP"] = dcpPath,
            ["POSTGRES"] = PostgresPrograms.FindDirectory(),
            ["DOTNET_EnableDiagnostics"] = "0",
        };
        var script = scratch["script"];
        await File.WriteAllTextAsync(script, BuildScript(), TestContext.Current.CancellationToken);

        var result = await Tool.RunAsync(
            "unshare",
            ["--mount", "--net", "--pid", "--fork", "--kill-child", "--mount-proc", "bash", script],
            TimeSpan.FromMinutes(10),
            environment: environment
        );

        Assert.True(result.ExitCode == 0, $"{result.Output}\n{result.Error}");
    }

    private static string BuildScript()
    {
        StringBuilder script = new(ReadHostScript());
        foreach (var page in GetPages())
        {
            var name = Path.GetRelativePath(DcpBinary.Root, page);
            Sample[] samples = [.. Sample.Parse(name, ReadPage(page)).Where(sample => sample.SkipReason is null)];
            if (samples.Length == 0)
                continue;
            script.AppendLine($"mkdir -p $SCRATCH/pages/{name} && cd $SCRATCH/pages/{name}");
            if (samples.Any(sample => sample.Text.Contains("./dcp", StringComparison.Ordinal)))
                script.AppendLine("ln -s $DCP dcp");
            foreach (var sample in samples)
                script.AppendLine($"place={sample.Location}").AppendLine(GetCommands(sample));
            if (name == FirstPage)
                script
                    .AppendLine("sed 's:userlist.txt:/etc/dcp/&:' dcp.ini >/etc/dcp/dcp.ini")
                    .AppendLine("ln -sf /etc/dcp/dcp.ini dcp.ini")
                    .AppendLine(ManyClientsCommand);
        }

        return script.ToString();
    }

    /// <summary>Fills in the placeholder that dcp rejects, as a reader has to.</summary>
    private static string ReadPage(string page) =>
        File.ReadAllText(page).Replace("SHA-256$HASH", $"SHA-256${new string('0', 64)}", StringComparison.Ordinal);

    private static IEnumerable<string> GetPages() =>
        Directory
            .EnumerateFiles(Path.Combine(DcpBinary.Root, "docs"), "*.md", SearchOption.AllDirectories)
            .Append(Path.Combine(DcpBinary.Root, "README.md"))
            .Order(StringComparer.Ordinal)
            .Prepend(Path.Combine(DcpBinary.Root, FirstPage))
            .Distinct(StringComparer.Ordinal);

    private static string GetCommands(Sample sample) =>
        sample switch
        {
            { Language: "sh", Mark: "serves" } => $"{{\n{sample.Text}}} >>$SCRATCH/log/serve 2>&1 &\nwait_for 6432",
            { Language: "sh" } => $"{sample.Text}check_access",
            { Mark: "added to a cluster's file" } => GetCommands(
                sample with
                {
                    Mark = "",
                    Text = sample.Text + OperatedSite.GetSample("high-availability.md", "Set up a cluster", "ini").Text,
                }
            ),
            { Language: "ini" } =>
                $"cat >sample.ini <<'END OF SAMPLE'\n{sample.Text}END OF SAMPLE\ncheck_file sample.ini",
            { Mark: ['f', 'i', 'l', 'e', ' ', .. var name] } =>
                $"cat >{name} <<'END OF SAMPLE'\n{sample.Text}END OF SAMPLE",
            { Language: "sql", Mark: "console" } => FormatSqlCommand(6432, "-U admin pgbouncer", sample.Text),
            { Language: "sql", Mark: "superuser" } => FormatSqlCommand(5432, "-U postgres app", sample.Text),
            { Language: "sql" } => FormatSqlCommand(5432, "-U app app", sample.Text),
            _ => "",
        };

    private static string FormatSqlCommand(int port, string login, string text) =>
        $"query -p {port} {login} <<'END OF SAMPLE'\n{text}END OF SAMPLE";

    private static string ReadHostScript() =>
        File.ReadAllText(Path.Combine(DcpBinary.Root, "tests", "Dcp.SystemTests", "Docs", "host.sh"));
}
