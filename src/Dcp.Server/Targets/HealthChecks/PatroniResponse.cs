using System.Text.Json;

namespace Dcp.Server.Targets.HealthChecks;

/// <summary>
/// The JSON object with which Patroni answers all health checks, whatever the status: role, timeline and system of its
/// PostgreSQL.
/// </summary>
internal static class PatroniResponse
{
    /// <summary>Longest response, in bytes, with headers. A usual one has 600, and 150 more for each standby.</summary>
    private const int MaxLength = 32 * 1024;

    /// <summary>True to wait for more of the response, because the host's information may still arrive.</summary>
    internal static bool NeedsMoreData(ReadOnlySpan<byte> response, bool isEndOfStream)
    {
        if (isEndOfStream || response.Length > MaxLength)
            return false;
        var headerEnd = response.IndexOf("\r\n\r\n"u8);
        // Only Patroni's response is awaited to its end, because other servers may not close the connection after it.
        return headerEnd < 0
            || (
                response[..headerEnd].IndexOf("application/json"u8) >= 0
                && !TryParse(response[(headerEnd + 4)..], out _)
            );
    }

    /// <summary>
    /// The information in a response. Null if it is not from Patroni, or if Patroni does not know the host's role.
    /// </summary>
    internal static HostInfo? Parse(ReadOnlySpan<byte> response)
    {
        var headerEnd = response.IndexOf("\r\n\r\n"u8);
        return headerEnd >= 0 && TryParse(response[(headerEnd + 4)..], out var info) ? info : null;
    }

    /// <summary>False if the text is not a complete JSON object.</summary>
    private static bool TryParse(ReadOnlySpan<byte> body, out HostInfo? info)
    {
        info = null;
        Utf8JsonReader reader = new(body);
        try
        {
            if (!JsonDocument.TryParseValue(ref reader, out var document))
                return false;
            using (document)
                info = Read(document.RootElement);
            return true;
        }
        catch (JsonException)
        {
            return false;
        }
    }

    private static HostInfo? Read(JsonElement response)
    {
        if (
            response.ValueKind != JsonValueKind.Object
            || !response.TryGetProperty("patroni", out _)
            || GetString(response, "state") != "running"
        )
            return null;
        bool? inRecovery = GetString(response, "role") switch
        {
            // Versions before 4 use the word master.
            "primary" or "master" => false,
            "replica" or "standby_leader" => true,
            _ => null,
        };
        if (inRecovery is not { } isStandby)
            return null;
        TargetRole role = new(isStandby, ReadOnly: false);
        return
            response.TryGetProperty("timeline", out var timelineElement)
            && timelineElement.ValueKind == JsonValueKind.Number
            && timelineElement.TryGetUInt32(out var timeline)
            ? new HostInfo(role, timeline, GetString(response, "database_system_identifier"))
            : new HostInfo(role);
    }

    private static string? GetString(JsonElement response, string name) =>
        response.TryGetProperty(name, out var value) && value.ValueKind == JsonValueKind.String
            ? value.GetString()
            : null;
}
