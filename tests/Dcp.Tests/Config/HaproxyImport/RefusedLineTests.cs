using Dcp.Server.Config;
using Dcp.Server.Config.HaproxyImport;

namespace Dcp.Tests.Config.HaproxyImport;

/// <summary>An import never changes which host gets the writes.</summary>
public sealed class RefusedLineTests
{
    [Theory]
    [InlineData("option httpchk GET /role\n http-check expect string primary", "http-check expect string primary")]
    [InlineData("option httpchk\n http-check expect ! status 503", "http-check expect ! status 503")]
    [InlineData("option httpchk\n http-check connect addr 10.0.0.9", "addr 10.0.0.9 of http-check connect")]
    [InlineData("option tcp-check\n tcp-check expect string x", "tcp-check expect string x")]
    [InlineData("option external-check", "option external-check")]
    [InlineData("use-server a if { src 10.0.0.0/8 }", "use-server a if { src 10.0.0.0/8 }")]
    [InlineData("use_backend other if FALSE", "use_backend other if FALSE")]
    [InlineData("stick on dst", "stick on dst")]
    [InlineData(".if defined(X)\n server c 10.0.0.3:1\n .endif", ".if defined(X)")]
    [InlineData("server c 10.0.0.3:1 check healthcheck gone", "healthcheck gone")]
    [InlineData("server c 10.0.0.3:1 track roles/c", "track roles/c")]
    [InlineData("server c 10.0.0.3:1 check addr 10.0.0.9", "addr 10.0.0.9")]
    [InlineData("default-server backup\n server c 10.0.0.3:1 no-backup", "no-backup of c")]
    [InlineData("server c 10.0.0.3", "server c 10.0.0.3")]
    [InlineData("server c rhttp@x", "server c rhttp@x")]
    [InlineData("server c \"${HOST}:5432\"", "server c ${HOST}:5432")]
    public void A_line_that_may_decide_which_host_gets_the_writes_is_refused(string lines, string subject)
    {
        var (text, problems) = HaproxyImporter.TranslateText(
            $"listen in\n bind *:1\n {lines}\n server a 10.0.0.1:5432 check\n server b 10.0.0.2:5432 check\n",
            "h.cfg"
        );

        Assert.Null(text);
        var error = Assert.Single(problems, problem => problem.Severity == ProblemSeverity.Error);
        Assert.StartsWith($"cannot import {subject} (", error.Text, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("option httpchk\n http-check expect string primary")]
    [InlineData("option external-check")]
    public void A_check_in_the_defaults_is_refused_only_for_several_hosts(string check)
    {
        var oneHost = $"defaults\n {check}\nlisten in\n bind *:1\n server a 10.0.0.1:5432 check\n";

        Assert.NotNull(HaproxyImporter.TranslateText(oneHost, "h.cfg").Text);
        Assert.Null(HaproxyImporter.TranslateText($"{oneHost} server b 10.0.0.2:5432 check\n", "h.cfg").Text);
    }
}
