namespace Dcp.SystemTests.Support;

/// <summary>Programs that <c>./test</c> gets from conda-forge.</summary>
internal static class FetchedTool
{
    /// <summary>The path of a package's program. Skips the test if it is missing.</summary>
    internal static string Find(string package, string program)
    {
        var path = Path.Combine(DcpBinary.Root, "artifacts", "tools", package, "bin", program);
        Assert.SkipUnless(File.Exists(path), $"there is no {program}: ./test installs it if micromamba is on the PATH");
        return path;
    }
}
