using System.Text.Json.Serialization;

namespace Dcp.Lab;

/// <summary>
/// The options that a lab was created with; kept in its directory. <c>TokenMs</c> is Corosync's token timeout.
/// </summary>
/// <param name="IPv6">Adds one IPv6 address after the <paramref name="Vips"/> IPv4 addresses.</param>
/// <param name="IsExperiment">The database is durable and has statistics, and all forwarded ports are random.</param>
/// <param name="IsProduction">The lab has a client network, and the <see cref="ProductionSetup"/>.</param>
internal sealed record LabInfo(
    int Nodes,
    int TokenMs,
    int Vips = 1,
    bool IPv6 = false,
    bool HasStandby = false,
    bool IsExperiment = false,
    bool IsProduction = false
);

[JsonSerializable(typeof(LabInfo))]
internal sealed partial class LabInfoJson : JsonSerializerContext;
