namespace Dcp.Server.Telemetry;

/// <summary>Formats a number with its noun for the log: <c>1 client</c>, <c>2 clients</c>.</summary>
internal static class Plural
{
    internal static string Format(long count, string noun) => count == 1 ? $"1 {noun}" : $"{count} {noun}s";
}
