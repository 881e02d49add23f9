using System.Text.Json.Serialization;
using Dcp.Server.Cluster;

namespace Dcp.Cluster.Distribution;

internal enum SyncAction
{
    /// <summary>Names the set that the node serves.</summary>
    Describe,

    /// <summary>Sends the set with a digest, if the node has it.</summary>
    Fetch,

    /// <summary>
    /// Sends the set that the node serves, if it has the given version. For a node without any version.
    /// </summary>
    FetchServed,

    /// <summary>Tries a set, and keeps it in case the cluster commits to it.</summary>
    Check,

    /// <summary>Installs the cluster's version, and reloads dcp.</summary>
    Install,

    /// <summary>Gives Corosync the node list and timeouts of the installed [cluster].</summary>
    UpdateCorosync,
}

/// <summary>A request to the nodes' helpers, or one helper's reply.</summary>
/// <param name="Id">Connects a reply with its request.</param>
internal sealed record SyncMessage(Guid Id, SyncAction Action)
{
    /// <summary>The node that replies; null in a request.</summary>
    public string? From { get; init; }

    /// <summary>The only node that a request is for; null for all.</summary>
    public string? To { get; init; }

    public string? Digest { get; init; }

    public int Version { get; init; }

    public ConfigSet? Set { get; init; }

    /// <summary>Hashes of files that the sender has served, and whose replacement therefore loses no edit.</summary>
    public IReadOnlyList<string>? KnownHashes { get; init; }

    public bool Force { get; init; }

    /// <summary>The set will not be committed, so the node does not keep it.</summary>
    public bool IsDryRun { get; init; }

    /// <summary>
    /// Random numbers of helper processes. A reply has that of its sender, and a request those of its receivers. So a
    /// recorded request is useless after a helper has restarted, and forgotten which requests it has seen.
    /// </summary>
    public IReadOnlyList<Guid>? Challenges { get; init; }

    /// <summary>The sender has the cluster's key, so it is root on a node. Set by the receiver.</summary>
    [JsonIgnore]
    public bool IsSigned { get; init; }

    /// <summary>The process that sent the message. Set by the receiver.</summary>
    [JsonIgnore]
    public GroupMember Sender { get; init; }

    public string? Error { get; init; }

    public IReadOnlyList<string>? Notes { get; init; }
}

[JsonSerializable(typeof(SyncMessage))]
[JsonSerializable(typeof(InstalledFiles))]
[JsonSerializable(typeof(Pacemaker.StatusSnapshot))]
[JsonSourceGenerationOptions(
    UseStringEnumConverter = true,
    RespectNullableAnnotations = true,
    RespectRequiredConstructorParameters = true,
    DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull
)]
internal sealed partial class SyncJson : JsonSerializerContext;
