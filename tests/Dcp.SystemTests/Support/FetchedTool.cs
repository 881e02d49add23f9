namespace Dcp.SystemTests.Support;

/// <summary>Programs that <c>./test</c> gets from conda-forge.</summary>
internal static class FetchedTool
{
    /// <summary>The path of a package's program. Skips the test if it is missing.</summary>
    internal static string Find(string package, string program)
    {
        var path = Path.Combine(DcpBinary.Root, "artifacts", "tools", package, "bin", program);
        Prerequisites.RequireDownload(program, path);
        return path;
    }
}
