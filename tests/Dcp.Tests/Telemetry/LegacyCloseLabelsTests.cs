using Dcp.Server.Telemetry;
using Dcp.Tests.Conventions;

namespace Dcp.Tests.Telemetry;

public sealed class LegacyCloseLabelsTests
{
    private const string Table = "src/Dcp.Server/Telemetry/LegacyCloseLabels.cs";

    [Theory]
    [InlineData("session could not be reset: out of memory", "session could not be cleaned")]
    [InlineData("host address changed", "the host")]
    [InlineData(
        "server did not respond to the SSL request (10.0.0.1:5432)",
        "server did not answer the request for TLS"
    )]
    [InlineData(
        "server did not respond to the SSL request (localhost:5432)",
        "server did not answer the request for TLS (localhost"
    )]
    [InlineData(
        "the shared LISTEN connection was closed (database configuration changed): notifications may have been lost",
        "the connection that listens to notifications has ended (database configuration c"
    )]
    [InlineData(
        "the shared LISTEN connection was closed (host address changed): notifications may have been lost",
        "the connection that listens to notifications has ended (the host"
    )]
    public void A_reworded_reason_is_counted_under_its_released_label(string reason, string label) =>
        Assert.Equal(label, GetLabel(reason));

    [Theory]
    [InlineData("server not in sync")]
    [InlineData("no more connections allowed (max_client_conn)")]
    public void Any_other_reason_is_its_own_label(string reason) => Assert.Equal(reason, GetLabel(reason));

    [Fact]
    public void Every_key_is_a_reason_in_the_sources()
    {
        // The pieces between quotes include all string literals.
        var texts = Repository
            .Sources.Where(source => source.Path.StartsWith("src/", StringComparison.Ordinal) && source.Path != Table)
            .SelectMany(source => source.Text.Split('"'))
            .ToHashSet(StringComparer.Ordinal);
        var kinds = texts.Select(CloseCounts.GetKind).ToHashSet(StringComparer.Ordinal);

        Repository.AssertNone(
            from key in LegacyCloseLabels.ByKind.Keys
            where !kinds.Contains(key) && !IsAssembled(key, texts, kinds)
            select $"{Table}: no reason begins with \"{key}\"; if it was reworded, change the key and keep the value"
        );
    }

    /// <summary>The key is a reason with another one in parentheses, or with the role of a host.</summary>
    private static bool IsAssembled(string key, HashSet<string> texts, HashSet<string> kinds)
    {
        // GetKind may have cut off the end of the inner reason.
        if (key.Split(" (") is [var outer, var inner])
            return kinds.Contains(outer) && texts.Any(text => $"{text})".StartsWith(inner, StringComparison.Ordinal));
        var role = key.Split(',')[0].Split(' ')[^1];
        return texts.Contains(role) && texts.Contains(key.Replace(role, "{role.Label}", StringComparison.Ordinal));
    }

    private static string GetLabel(string reason)
    {
        CloseCounts counts = new();
        counts.Increment(CloseSide.Server, reason);
        return Assert.Single(counts.All).Reason;
    }
}
