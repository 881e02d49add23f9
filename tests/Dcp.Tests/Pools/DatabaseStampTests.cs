using Dcp.Server.Pools;

namespace Dcp.Tests.Pools;

public sealed class DatabaseStampTests
{
    private static readonly DatabaseStamp s_stamp = new(CodeVersion: 5, NamesVersion: 4)
    {
        ChangedAt = 100,
        Columns = "new",
        OldDefaults = new HashSet<string?> { "old", null },
    };

    [Theory]
    [InlineData(5, 100, "new", null, "Reuse")]
    [InlineData(5, 100, "new", "new", "Reuse")]
    [InlineData(4, 100, "new", null, "Reset")]
    [InlineData(3, 100, "new", null, "ResetWithPlans")]
    [InlineData(3, 99, "new", null, "Replace")]
    [InlineData(5, 100, "old", null, "Replace")]
    [InlineData(5, 100, null, null, "Replace")]
    [InlineData(5, 100, "new", "old", "Replace")]
    public void The_gravest_difference_decides(
        int codeVersion,
        long startedAt,
        string? defaults,
        string? inheritedColumns,
        string verdict
    )
    {
        ServerOrigin origin = new(1, "1", null) { Defaults = defaults, InheritedColumns = inheritedColumns };

        Assert.Equal(verdict, $"{s_stamp.Judge(new(codeVersion, startedAt, origin))}");
    }

    [Fact]
    public void An_inherited_server_stays_while_its_host_s_columns_are_unknown()
    {
        ServerOrigin origin = new(1, "1", null) { Defaults = "new", InheritedColumns = "old" };

        Assert.Equal(Verdict.Reuse, (s_stamp with { Columns = null }).Judge(new(5, 100, origin)));
    }
}
