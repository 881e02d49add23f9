using Dcp.Server.Config;
using Dcp.Tests.Tidy;

namespace Dcp.Tests.Config;

/// <summary>An operator takes <c>reads</c> back, and writes must stay on the primary.</summary>
public sealed class ReadsOffTests
{
    private const string Page = "docs/reads.md";

    [Theory]
    [InlineData("reads=off")]
    [InlineData("")]
    public void The_entry_of_the_guide_keeps_writes_on_the_primary(string instead)
    {
        var entry = Sample.Of(Page, Repository.Read(Page)).First().Text;
        Assert.Contains("reads=statement", entry, StringComparison.Ordinal);

        var (config, _) = ConfigText.Load(
            entry.Replace("reads=statement", instead, StringComparison.Ordinal) + "[pgbouncer]\n"
        );

        Assert.Equal(SessionAttrs.Primary, config!.Databases["app"].SessionAttrs);
    }

    [Theory]
    [InlineData("host=a,b reads=off", true)]
    [InlineData("host=a,b reads=off target_session_attrs=primary", false)]
    [InlineData("host=a,b reads=off flavor=cockroachdb", false)]
    [InlineData("host=a reads=off", false)]
    [InlineData("host=a,b", false)]
    public void An_entry_that_would_write_to_standbys_gets_a_warning(string keys, bool warns)
    {
        var (_, problems) = ConfigText.Load($"[pgbouncer]\n{ConfigText.Quiet}\n[databases]\nd = user=u {keys}\n");

        Assert.Equal(warns, problems.Any(text => text.Contains("standbys included", StringComparison.Ordinal)));
    }
}
