using System.Diagnostics;

namespace Dcp.SystemTests.Support;

/// <summary>
/// The program under test: the file in <c>DCP_TEST_BINARY</c>, or else the one that <c>./dcp</c> runs. That is the
/// native executable if it is up to date, and otherwise the quick build.
/// </summary>
internal static class DcpBinary
{
    private static readonly Lazy<Task<string>> s_binaryPath = new(BuildAsync);

    /// <summary>The repository's directory.</summary>
    public static string Root { get; } = FindRoot();

    public static Task<string> GetPathAsync() => s_binaryPath.Value;

    /// <summary>Copies the program and its libraries, for a user who cannot reach them where they are.</summary>
    public static string CopyTo(string directory)
    {
        var binary = s_binaryPath.Value.IsCompletedSuccessfully
            ? s_binaryPath.Value.Result
            : throw new InvalidOperationException("Not built yet.");
        var files = Directory.GetFiles(Path.GetDirectoryName(binary)!);
        Copy(files.Where(file => Path.GetExtension(file) is not (".dbg" or ".pdb")), directory);
        return Path.Combine(directory, Path.GetFileName(binary));
    }

    /// <summary>
    /// Copies programs in another process. In this process, another test's child could inherit the open file, and a
    /// program cannot be started while it is open for writing.
    /// </summary>
    public static void Copy(IEnumerable<string> programs, string destination)
    {
        using var copyProcess = Process.Start("cp", ["--preserve=mode", .. programs, destination]);
        copyProcess.WaitForExit();
        Assert.Equal(0, copyProcess.ExitCode);
    }

    private static async Task<string> BuildAsync()
    {
        if (Environment.GetEnvironmentVariable("DCP_TEST_BINARY") is { Length: > 0 } configuredPath)
            return Path.GetFullPath(configuredPath, Root);
        var result = await Tool.RunAsync(Path.Combine(Root, "dcp"), ["--which"], TimeSpan.FromMinutes(20));
        return result.EnsureSuccess().Output.Trim();
    }

    private static string FindRoot()
    {
        for (
            DirectoryInfo? directory = new(AppContext.BaseDirectory);
            directory is not null;
            directory = directory.Parent
        )
        {
            if (File.Exists(Path.Combine(directory.FullName, "Dcp.slnx")))
                return directory.FullName;
        }

        throw new InvalidOperationException($"Dcp.slnx is in no directory above {AppContext.BaseDirectory}.");
    }
}
