using System.Text.Json;
using Dcp.Cluster.Distribution;
using Dcp.Cluster.Provisioning;

namespace Dcp.Cluster.Pacemaker;

/// <summary>
/// Pacemaker's state in a file, for a dcp without privileges. dcp cannot query Pacemaker itself, because that right
/// would also let it reconfigure Pacemaker. The file's modification time says when the state was last known to be
/// right.
/// </summary>
/// <param name="Status">The output of <c>crm_mon</c>.</param>
internal sealed record StatusSnapshot(string Status, IReadOnlyList<ClusterFinding> Findings)
{
    internal const string RunDirectory = "/run/dcp-cluster";

    private const string FilePath = $"{RunDirectory}/status.json";

    private static readonly TimeSpan s_maxAge = TimeSpan.FromSeconds(15);
    private static readonly TimeSpan s_pollInterval = TimeSpan.FromMilliseconds(100);

    internal static bool Exists => File.Exists(FilePath);

    internal static void CreateRunDirectory()
    {
        Directory.CreateDirectory(RunDirectory);
        ClusterFiles.SetMode(
            RunDirectory,
            ClusterFiles.OwnerOnly | UnixFileMode.UserExecute | UnixFileMode.GroupExecute | UnixFileMode.OtherExecute
        );
    }

    /// <summary>Null if there is no recent snapshot.</summary>
    internal static StatusSnapshot? ReadRecent() => Read(TimeProvider.System.GetUtcNow() - s_maxAge);

    /// <summary>Waits for a snapshot that is newer than this call. Null if no helper is publishing any.</summary>
    internal static async Task<StatusSnapshot?> ReadNextAsync(CancellationToken cancellation)
    {
        var requestedAt = TimeProvider.System.GetUtcNow();
        while (File.GetLastWriteTimeUtc(FilePath) >= TimeProvider.System.GetUtcNow() - s_maxAge)
        {
            if (Read(requestedAt) is { } snapshot)
                return snapshot;
            await Task.Delay(s_pollInterval, cancellation);
        }

        return null;
    }

    internal void Write(PoolerAccount? readerAccount, DateTimeOffset validAt) =>
        ClusterFiles.WriteAtomically(
            FilePath,
            JsonSerializer.SerializeToUtf8Bytes(this, SyncJson.Default.StatusSnapshot),
            ClusterFiles.OwnerOnly | UnixFileMode.GroupRead,
            readerAccount is null ? null : new FileOwner(0, readerAccount.GroupId),
            validAt.UtcDateTime
        );

    internal static void MarkValidAt(DateTimeOffset validAt) => File.SetLastWriteTimeUtc(FilePath, validAt.UtcDateTime);

    private static StatusSnapshot? Read(DateTimeOffset notBefore)
    {
        try
        {
            using var file = File.OpenRead(FilePath);
            return File.GetLastWriteTimeUtc(file.SafeFileHandle) >= notBefore
                ? JsonSerializer.Deserialize(file, SyncJson.Default.StatusSnapshot)
                : null;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or JsonException)
        {
            return null;
        }
    }
}
