namespace Dcp.SystemTests.Support;

/// <summary>Scales a number of random cases. Only <c>./test --all</c> runs more than a third of them.</summary>
public static class Effort
{
    private static readonly bool s_isReduced = Environment.GetEnvironmentVariable("DCP_TEST_ALL") is null;

    public static int Scale(int count) => s_isReduced ? (count + 2) / 3 : count;

    /// <summary>For a count of which even a third takes too long.</summary>
    public static int Choose(int reduced, int full) => s_isReduced ? reduced : full;
}
