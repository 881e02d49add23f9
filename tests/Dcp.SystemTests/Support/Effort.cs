namespace Dcp.SystemTests.Support;

/// <summary>Scales a number of random cases. Without <c>--all</c>, <c>./test</c> runs a third of them.</summary>
public static class Effort
{
    private static readonly bool s_isReduced = Environment.GetEnvironmentVariable("DCP_TEST_REDUCED") is not null;

    public static int Scale(int count) => s_isReduced ? (count + 2) / 3 : count;
}
