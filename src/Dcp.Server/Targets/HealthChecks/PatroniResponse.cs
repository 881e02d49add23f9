using System.Buffers.Text;
using System.Text.Json;

namespace Dcp.Server.Targets.HealthChecks;

/// <summary>
/// The JSON object with which Patroni answers all health checks, whatever the status: state, role, timeline and system
/// of its PostgreSQL.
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
        if (headerEnd < 0)
            return true;

        // Only a body with a known end is awaited, because other servers may not close the connection after it.
        var headers = response[..headerEnd];
        var body = response[(headerEnd + 4)..];
        return (headers.IndexOf("application/json"u8) >= 0 || body.Length < GetContentLength(headers))
            && !TryParse(body, Read, out _);
    }

    /// <summary>
    /// The information in a response. Null if it is not from Patroni, or if Patroni does not know the host's role.
    /// </summary>
    internal static HostInfo? Parse(ReadOnlySpan<byte> response) =>
        TryParse(GetBody(response), Read, out var info) ? info : null;

    /// <summary>The state of a PostgreSQL that is not running. Null if it runs, or if that is unknown.</summary>
    internal static string? FindDownState(ReadOnlySpan<byte> response) =>
        TryParse(GetBody(response), ReadDownState, out var state) ? state : null;

    private static ReadOnlySpan<byte> GetBody(ReadOnlySpan<byte> response) =>
        response.IndexOf("\r\n\r\n"u8) is >= 0 and var headerEnd ? response[(headerEnd + 4)..] : default;

    private static int GetContentLength(ReadOnlySpan<byte> headers)
    {
        var name = "\r\nContent-Length: "u8;
        return
            headers.IndexOf(name) is >= 0 and var at
            && Utf8Parser.TryParse(headers[(at + name.Length)..], out int length, out _)
            ? length
            : 0;
    }

    /// <summary>False if the text is not a complete JSON object.</summary>
    private static bool TryParse<T>(ReadOnlySpan<byte> body, Func<JsonElement, T?> read, out T? value)
    {
        value = default;
        Utf8JsonReader reader = new(body);
        try
        {
            if (!JsonDocument.TryParseValue(ref reader, out var document))
                return false;
            using (document)
                value = read(document.RootElement);
            return true;
        }
        catch (Exception exception) when (exception is JsonException or InvalidOperationException)
        {
            return false;
        }
    }

    private static string? ReadDownState(JsonElement response) =>
        response.ValueKind == JsonValueKind.Object
        && GetString(response, "role") is not null
        && GetString(response, "state") is { } state and not "running"
            ? CheckResult.ToSingleLine(state)
            : null;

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
