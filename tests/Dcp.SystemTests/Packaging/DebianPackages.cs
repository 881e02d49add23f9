using Dcp.SystemTests.Support;

namespace Dcp.SystemTests.Packaging;

/// <summary>The Debian packages of this checkout, built once, or those in the directory DCP_TEST_PACKAGES.</summary>
internal static class DebianPackages
{
    private static readonly Lazy<Task<string>> s_directory = new(BuildAsync);

    internal static async Task<string> FindAsync(string name) =>
        Directory.GetFiles(await s_directory.Value, $"{name}_*.deb").Single();

    private static async Task<string> BuildAsync()
    {
        if (Environment.GetEnvironmentVariable("DCP_TEST_PACKAGES") is { Length: > 0 } packageDirectory)
            return packageDirectory;
        (
            await Tool.RunAsync(Path.Combine(DcpBinary.Root, "package"), ["deb"], TimeSpan.FromMinutes(30))
        ).EnsureSuccess();
        return Path.Combine(DcpBinary.Root, "artifacts", "packages");
    }
}
