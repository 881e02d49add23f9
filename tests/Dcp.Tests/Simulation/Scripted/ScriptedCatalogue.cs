using System.Globalization;
using Dcp.Server.Config;
using Dcp.Server.Targets;

namespace Dcp.Tests.Simulation.Scripted;

/// <summary>Answers to the pooler's queries about a session between two clients.</summary>
internal static class ScriptedCatalogue
{
    /// <summary>The rows of the answer, or null: it is no such question.</summary>
    internal static IEnumerable<string[]>? Answer(
        ScriptedStatement question,
        ScriptedParameters parameters,
        IEnumerable<string> channels,
        IReadOnlyDictionary<string, string> prepared,
        ScriptedSchema schema
    )
    {
        var isAboutPrepared = question.Text.Contains("pg_prepared_statements", StringComparison.Ordinal);
        return question.Verb switch
        {
            "state" =>
            [
                .. Settings(question.Text, parameters).Select(item => new[] { "s", item.Name, item.Value }),
                .. question.Text.Contains("pg_listening_channels", StringComparison.Ordinal)
                    ? channels.Select(channel => new[] { "l", channel, "" })
                    : [],
                .. parameters.HasTemporaryTables
                && question.Text.Contains("pg_my_temp_schema", StringComparison.Ordinal)
                    ? new[] { new[] { "t", "", "" } }
                    : [],
                .. isAboutPrepared ? prepared.Select(one => new[] { "p", one.Key, one.Value }) : [],
            ],
            "select" when question.Text == HostFacts.Question && schema.Timeline > 0 =>
            [
                [$"{schema.Timeline:X8}0000000000000001", "7722766246973529580"],
            ],
            "select"
                when question.Text is LogPosition.Question or LogPosition.OfPrimary or LogPosition.OfStandby
                    && schema.Log is { } log => [Position(schema, log, isWhole: question.Text == LogPosition.Question)],
            "select" when question.Text.Contains("txid_status", StringComparison.Ordinal) && schema.Log is { } log =>
            [
                [.. Position(schema, log, isWhole: false), $"{log.Commits ?? (long)log.Position}"],
            ],
            "select"
                when question.Text.EndsWith("\"dcp.position\"", StringComparison.Ordinal)
                    && schema.Log is { InRecovery: false } log =>
            [
                [log.Text],
            ],
            "select" when question.Text.Contains("follower_read_timestamp()", StringComparison.Ordinal) =>
            [
                ["4.8"],
            ],
            "select" when question.Text.Contains("gossip_nodes", StringComparison.Ordinal) => schema.Nodes.Chunk(1),
            "select" when question.Text == CheckConfig.None.Query =>
            [
                ["1"],
            ],
            "tick" =>
            [
                [(++schema.Ticks).ToString(CultureInfo.InvariantCulture)],
            ],
            "select" when question.Text.Contains("pg_catalog.pg_settings", StringComparison.Ordinal) => [],
            "select" when isAboutPrepared => prepared.Keys.Select(name => new[] { name, "" }),

            "select" when question.Text == "SELECT pg_catalog.pg_my_temp_schema()" =>
            [
                [parameters.HasTemporaryTables ? "4294967208" : "0"],
            ],
            "select" when question.Text.StartsWith("SELECT pg_catalog.", StringComparison.Ordinal) =>
            [
                [""],
            ],
            _ => null,
        };
    }

    /// <summary>Each byte of the log stands for one transaction, unless the log has a snapshot.</summary>
    private static string[] Position(ScriptedSchema schema, LogPosition log, bool isWhole)
    {
        schema.Positions++;
        string[] row =
        [
            log.InRecovery ? "t" : "f",
            log.Text,
            (log with { Position = log.Flushed }).Text,
            log.Snapshot is { Next: > 0 } given
                ? $"{given.Oldest}:{given.Next}:{(given.Running > 0 ? given.Oldest : null)}"
                : $"{log.Position}:{log.Position}:",
        ];
        return isWhole ? [.. row, $"{log.Timeline:x}", $"{log.System}", "200ms", log.MayBeHeldUp ? "t" : "f"] : row;
    }

    /// <summary>
    /// Custom settings are in no list; a query only finds them by name. CockroachDB's list also has some settings that
    /// were not changed.
    /// </summary>
    private static IEnumerable<(string Name, string Value)> Settings(string question, ScriptedParameters parameters)
    {
        var lists = question.Contains("pg_catalog.pg_settings", StringComparison.Ordinal);
        foreach (var (name, value) in parameters.Changed)
        {
            if ((lists && !name.Contains('.', StringComparison.Ordinal)) || IsNamed(name))
                yield return (name, value);
        }

        if (!parameters.IsCockroach || !lists)
            yield break;
        if (parameters.ReadsHistory && !IsNamed("transaction_read_only"))
            yield return ("transaction_read_only", "on");
        // The value is now written 0, and was 0s before; a pooler that handles this names both.
        if (!IsNamed("0s"))
            yield return ("lock_timeout", "0");

        bool IsNamed(string name) => question.Contains($"'{name}'", StringComparison.OrdinalIgnoreCase);
    }
}
