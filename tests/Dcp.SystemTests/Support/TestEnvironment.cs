using System.Runtime.InteropServices;
using Dcp.Workload.Database;

namespace Dcp.SystemTests.Support;

/// <summary>Provides PostgreSQL and dcp before the first test, so that the tests need no script around them.</summary>
internal static class TestEnvironment
{
    private static readonly Lazy<Task> s_preparation = new(PrepareOnceAsync);

    public static Task PrepareAsync() => s_preparation.Value;

    private static async Task PrepareOnceAsync()
    {
        // A script's background jobs ignore these signals, and so would the programs that tests interrupt.
        Signals.StopIgnoring(Signals.Int);
        Signals.StopIgnoring(Signals.Quit);

        if (!PostgresPrograms.AreInstalled)
            await PostgresDownloader.DownloadAsync(TestContext.Current.CancellationToken);

        // This also bypasses Debian's wrapper, which takes longer to find the real psql than most queries take.
        Environment.SetEnvironmentVariable(
            "PATH",
            $"{PostgresPrograms.FindDirectory()}:{Environment.GetEnvironmentVariable("PATH")}"
        );

        // The quick build must find the runtime, also if the SDK is in a home directory.
        Environment.SetEnvironmentVariable(
            "DOTNET_ROOT",
            Path.GetFullPath("../../..", RuntimeEnvironment.GetRuntimeDirectory())
        );
        await DcpBinary.GetPathAsync();
    }
}
