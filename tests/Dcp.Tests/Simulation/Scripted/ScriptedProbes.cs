using System.Globalization;
using Dcp.Server.Config;
using Dcp.Server.Targets;

namespace Dcp.Tests.Simulation.Scripted;

/// <summary>Responses to the pooler's internal queries, such as state probes and WAL polls.</summary>
internal static class ScriptedProbes
{
    /// <summary>The rows of the response, or null if the statement is not a known probe.</summary>
    internal static IEnumerable<string[]>? GetRows(
        ScriptedStatement probe,
        ScriptedParameters parameters,
        IEnumerable<string> channels,
        IReadOnlyDictionary<string, string> prepared,
        ScriptedSchema schema
    )
    {
        var isAboutPrepared = probe.Text.Contains("pg_prepared_statements", StringComparison.Ordinal);
        return probe.Verb switch
        {
            "state" =>
            [
                .. GetSettings(probe.Text, parameters).Select(item => new[] { "s", item.Name, item.Value }),
                .. probe.Text.Contains("pg_listening_channels", StringComparison.Ordinal)
                    ? channels.Select(channel => new[] { "l", channel, "" })
                    : [],
                .. parameters.HasTemporaryTables && probe.Text.Contains("pg_my_temp_schema", StringComparison.Ordinal)
                    ? new[] { new[] { "t", "", "" } }
                    : [],
                .. isAboutPrepared ? prepared.Select(one => new[] { "p", one.Key, one.Value }) : [],
            ],
            "select" when probe.Text == HostInfo.TimelineSql && schema.Timeline > 0 =>
            [
                [$"{schema.Timeline:X8}0000000000000001", "7722766246973529580"],
            ],
            "select"
                when probe.Text is WalPosition.FullSql or WalPosition.PrimarySql or WalPosition.StandbySql
                    && schema.Wal is { } wal =>
            [
                GetWalPositionRow(schema, wal, isFullPoll: probe.Text == WalPosition.FullSql),
            ],
            "select" when probe.Text.Contains("txid_status", StringComparison.Ordinal) && schema.Wal is { } wal =>
            [
                [.. GetWalPositionRow(schema, wal, isFullPoll: false), $"{wal.CommitsHash ?? (long)wal.Lsn}"],
            ],
            "select"
                when probe.Text.EndsWith("\"dcp.position\"", StringComparison.Ordinal)
                    && schema.Wal is { InRecovery: false } wal =>
            [
                [wal.Text],
            ],
            "select" when probe.Text.Contains("follower_read_timestamp()", StringComparison.Ordinal) =>
            [
                ["4.8"],
            ],
            "select" when probe.Text.Contains("gossip_nodes", StringComparison.Ordinal) => schema.Nodes.Chunk(1),
            "select" when probe.Text == CheckConfig.None.Query =>
            [
                ["1"],
            ],
            "tick" =>
            [
                [(++schema.TickCount).ToString(CultureInfo.InvariantCulture)],
            ],
            "select" when probe.Text.Contains("pg_catalog.pg_settings", StringComparison.Ordinal) => [],
            "select" when isAboutPrepared => prepared.Keys.Select(name => new[] { name, "" }),

            "select" when probe.Text == "SELECT pg_catalog.pg_my_temp_schema()" =>
            [
                [parameters.HasTemporaryTables ? "4294967208" : "0"],
            ],
            "select" when probe.Text.StartsWith("SELECT pg_catalog.", StringComparison.Ordinal) =>
            [
                [""],
            ],
            _ => null,
        };
    }

    /// <summary>Builds the row. Without an explicit snapshot, each WAL byte counts as one transaction.</summary>
    private static string[] GetWalPositionRow(ScriptedSchema schema, WalPosition wal, bool isFullPoll)
    {
        schema.WalPollCount++;
        string[] row =
        [
            wal.InRecovery ? "t" : "f",
            wal.Text,
            (wal with { Lsn = wal.FlushedLsn }).Text,
            wal.Snapshot is { Xmax: > 0 } given
                ? $"{given.Xmin}:{given.Xmax}:{(given.RunningCount > 0 ? given.Xmin : null)}"
                : $"{wal.Lsn}:{wal.Lsn}:",
        ];
        return isFullPoll
            ? [.. row, $"{wal.Timeline:x}", $"{wal.SystemId}", "200ms", wal.MayBeBlocked ? "t" : "f"]
            : row;
    }

    /// <summary>
    /// Custom settings are not in pg_settings; a query only finds them by name. CockroachDB's list also has some
    /// settings that were not changed.
    /// </summary>
    private static IEnumerable<(string Name, string Value)> GetSettings(string probe, ScriptedParameters parameters)
    {
        var readsPgSettings = probe.Contains("pg_catalog.pg_settings", StringComparison.Ordinal);
        foreach (var (name, value) in parameters.Changed)
        {
            if ((readsPgSettings && !name.Contains('.', StringComparison.Ordinal)) || IsNamed(name))
                yield return (name, value);
        }

        if (!parameters.IsCockroach || !readsPgSettings)
            yield break;
        if (parameters.UsesFollowerReads && !IsNamed("transaction_read_only"))
            yield return ("transaction_read_only", "on");
        // The value is now written 0, and was 0s before; a pooler that handles this names both.
        if (!IsNamed("0s"))
            yield return ("lock_timeout", "0");

        bool IsNamed(string name) => probe.Contains($"'{name}'", StringComparison.OrdinalIgnoreCase);
    }
}
