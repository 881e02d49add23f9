using Dcp.Wire;

namespace Dcp.Server.Session;

/// <summary>The value of the startup parameter <c>replication</c>.</summary>
/// <param name="DisplayName">The console's word for it.</param>
/// <param name="ParameterValue">The word in the parameter and in the log.</param>
internal sealed record ReplicationMode(string DisplayName, string ParameterValue)
{
    internal static readonly ReplicationMode None = new("none", "no");
    internal static readonly ReplicationMode Logical = new("logical", "database");
    internal static readonly ReplicationMode Physical = new("physical", "yes");

    internal bool IsEnabled => !ReferenceEquals(this, None);

    /// <summary>
    /// The startup parameters for the server of a replication client: all that the client sent, with <c>options</c>
    /// unchanged.
    /// </summary>
    internal static IReadOnlyList<KeyValuePair<string, string>> GetStartupParameters(StartupParameters parameters) =>
        [
            .. parameters.Where(item =>
                item.Key is not ("user" or "database") && !item.Key.StartsWith("_pq_.", StringComparison.Ordinal)
            ),
        ];

    /// <summary>The kind of replication that a server was started for.</summary>
    internal static ReplicationMode FromStartup(IReadOnlyList<KeyValuePair<string, string>>? startupParameters) =>
        Parse(startupParameters?.FirstOrDefault(item => item.Key == "replication").Value) ?? None;

    /// <summary>Reads a value. Null if PostgreSQL does not know it.</summary>
    internal static ReplicationMode? Parse(string? value) =>
        value?.ToLowerInvariant() switch
        {
            null or "off" or "false" or "no" or "0" => None,
            "database" => Logical,
            "on" or "true" or "yes" or "1" => Physical,
            _ => null,
        };
}
