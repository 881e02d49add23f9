using Dcp.Server.Config;
using Dcp.Tests.Conventions;

namespace Dcp.Tests.Config;

/// <summary>Writes must stay on the primary after an operator turns <c>reads</c> off.</summary>
public sealed class ReadsOffTests
{
    private const string PagePath = "docs/read-write-splitting.md";

    [Theory]
    [InlineData("reads=off")]
    [InlineData("")]
    public void The_entry_of_the_guide_keeps_writes_on_the_primary(string replacement)
    {
        var entry = Sample.Parse(PagePath, Repository.Read(PagePath)).First().Text;
        Assert.Contains("reads=statement", entry, StringComparison.Ordinal);

        var (config, _) = ConfigText.Load(
            entry.Replace("reads=statement", replacement, StringComparison.Ordinal) + "[pgbouncer]\n"
        );

        Assert.Equal(SessionAttrs.Primary, config!.Databases["app"].SessionAttrs);
    }

    [Theory]
    [InlineData("host=a,b reads=off", SessionAttrs.ReadWrite, false)]
    [InlineData("reads=off host=a,b", SessionAttrs.ReadWrite, false)]
    [InlineData("host=a,b reads=off target_session_attrs=primary", SessionAttrs.Primary, false)]
    [InlineData("host=a,b target_session_attrs=any reads=off", SessionAttrs.Any, true)]
    [InlineData("host=a,b reads=off flavor=cockroachdb", SessionAttrs.Any, false)]
    [InlineData("host=a reads=off", SessionAttrs.Any, false)]
    [InlineData("host=a,b", SessionAttrs.Any, false)]
    public void Writes_stay_on_the_primary_unless_the_entry_says_otherwise(
        string entryOptions,
        SessionAttrs attrs,
        bool warns
    )
    {
        var (config, problems) = ConfigText.Load(
            $"[pgbouncer]\n{ConfigText.MinimalSettings}\n[databases]\nd = user=u {entryOptions}\n"
        );

        Assert.Equal(attrs, config!.Databases["d"].SessionAttrs);
        Assert.Equal(warns, problems.Any(text => text.Contains("writes go to standbys", StringComparison.Ordinal)));
    }
}
