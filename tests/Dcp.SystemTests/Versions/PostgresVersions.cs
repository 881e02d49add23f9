using System.Collections.Concurrent;
using System.Globalization;
using Dcp.SystemTests.Support;
using Dcp.SystemTests.Versions;
using Dcp.Workload.Database;

[assembly: AssemblyFixture(typeof(PostgresVersions))]

namespace Dcp.SystemTests.Versions;

/// <summary>
/// A server of each major version that <c>./test</c> has put into <c>artifacts/postgres</c>, started when it is first
/// asked for and shared by all tests.
/// </summary>
public sealed class PostgresVersions : IAsyncDisposable
{
    /// <summary>Placeholder if no version is installed: its tests are skipped, and give the reason.</summary>
    private const int NoVersion = 0;

    private readonly ConcurrentDictionary<int, Lazy<Task<PostgresServer>>> _servers = new();
    private readonly CertificateFiles _certificates = new();

    private static bool IsSlowRun => Environment.GetEnvironmentVariable("DCP_TEST_SLOW") is not null;

    private static string InstallRoot { get; } = Path.Combine(DcpBinary.Root, "artifacts", "postgres");

    /// <summary>
    /// True if the database's account can reach the programs. They cannot be copied elsewhere, because they look for
    /// time zones where they were installed.
    /// </summary>
    private static bool IsReachable
    {
        get
        {
            if (UnixAccount.ForDatabase() is null)
                return true;
            for (DirectoryInfo? directory = new(InstallRoot); directory is not null; directory = directory.Parent)
                if (!directory.UnixFileMode.HasFlag(UnixFileMode.OtherExecute))
                    return false;
            return true;
        }
    }

    /// <summary>
    /// The versions that the environment's <c>DCP_TEST_POSTGRES</c> names, else the oldest and the newest that are
    /// there, or all of them with <c>./test --slow</c>.
    /// </summary>
    public static TheoryData<int> Selected
    {
        get
        {
            if (Environment.GetEnvironmentVariable("DCP_TEST_POSTGRES") is { } versionList)
                return new(
                    ParseVersions(versionList.Split(' ', StringSplitOptions.RemoveEmptyEntries))
                        .DefaultIfEmpty(NoVersion)
                );
            List<int> installed = Directory.Exists(InstallRoot)
                ?
                [
                    .. ParseVersions(Directory.GetDirectories(InstallRoot).Select(path => Path.GetFileName(path)))
                        .Order(),
                ]
                : [];
            return installed.Count == 0
                ? new(NoVersion)
                : new(installed.Where(version => IsSlowRun || version == installed[0] || version == installed[^1]));
        }
    }

    /// <summary>For tests that take long: only the newest of them, but all with <c>./test --slow</c>.</summary>
    public static TheoryData<int> ForLongTests => IsSlowRun ? Selected : new(Selected.Max(row => row.Data));

    /// <summary>The server of a version; skips the test that asks for one that could not be had.</summary>
    public Task<PostgresServer> GetAsync(int version)
    {
        var programDirectory = GetProgramDirectory(version);
        return _servers.GetOrAdd(version, _ => new(() => StartAsync(version, programDirectory))).Value;
    }

    /// <summary>The directory of a version's programs; skips the test as <see cref="GetAsync"/> does.</summary>
    public static string GetProgramDirectory(int version)
    {
        var programDirectory = Path.Combine(InstallRoot, $"{version}", "bin");
        Prerequisites.RequireDownload(
            version == NoVersion ? "PostgreSQL from conda-forge" : $"PostgreSQL {version}",
            Path.Combine(programDirectory, "postgres")
        );
        Assert.SkipUnless(
            IsReachable,
            "as root, servers run as another user, who may not enter the directory of this repository"
        );
        return programDirectory;
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var server in _servers.Values)
            await (await server.Value).DisposeAsync();
        _certificates.Dispose();
    }

    private async Task<PostgresServer> StartAsync(int version, string programDirectory)
    {
        var settings = await _certificates.IssueForServerAsync($"postgres{version}");
        settings["shared_preload_libraries"] = "pg_stat_statements";
        return await PostgresServer.StartAsync(
            new PostgresOptions { ProgramDirectory = programDirectory, Settings = settings }
        );
    }

    private static IEnumerable<int> ParseVersions(IEnumerable<string?> names) =>
        names
            .Select(name =>
                int.TryParse(name, NumberStyles.None, CultureInfo.InvariantCulture, out var version)
                    ? version
                    : NoVersion
            )
            .Where(version => version != NoVersion);
}
