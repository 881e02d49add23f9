using System.Globalization;
using Dcp.Workload.Results;
using Npgsql;

namespace Dcp.Workload.Sampling;

/// <summary>
/// The idle sessions that were open before a run, such as a pooler's from the previous run. A direct run opens its own,
/// so none of them counts. A pooler reuses its sessions, so there those of the workload's role count.
/// </summary>
/// <param name="since">The database's clock before the run, in seconds since 1970.</param>
/// <param name="role">The role of the run's sessions.</param>
internal sealed class EarlierSessions(double since, string role, bool isDirectRun)
{
    public const string OmissionNote =
        "Some runs have no number of sessions and no memory, because the sampler could not tell their sessions from "
        + "others that were open. Close those, or restart the pooler, before a run.";

    /// <summary>
    /// Two aggregates of <c>pg_stat_activity</c> for <see cref="Record"/>: the sessions that do not count, and the
    /// number of those that would count but have done nothing.
    /// </summary>
    public const string Columns = """
        coalesce(string_agg(pid::text, ' ') filter (
            where state = 'idle' and backend_start < to_timestamp($1) and ($3 or usename <> $2)), ''),
        count(*) filter (where state = 'idle' and state_change < to_timestamp($1) and not $3 and usename = $2)
        """;

    private volatile HashSet<int> _ignoredPids = [];

    /// <summary>The metrics that would include other sessions.</summary>
    public static IReadOnlyList<string> AffectedMetrics { get; } = [MetricKeys.OpenSessions, MetricKeys.DatabaseMemory];

    /// <summary>The sessions that do not count, as of the last reading. Any thread.</summary>
    public IReadOnlySet<int> IgnoredPids => _ignoredPids;

    /// <summary>Sessions have stayed unused, so they may be this pooler's spare ones, or another program's.</summary>
    public bool AreAmbiguous { get; private set; }

    public static IReadOnlyList<MetricSample> RemoveAffectedMetrics(IEnumerable<MetricSample> samples) =>
        [
            .. samples.Select(sample =>
                sample with
                {
                    Values = sample.Values.Where(pair => !AffectedMetrics.Contains(pair.Key)).ToDictionary(),
                }
            ),
        ];

    /// <summary>The parameters of <see cref="Columns"/>.</summary>
    public NpgsqlParameter[] CreateParameters() =>
        [
            new NpgsqlParameter<double> { TypedValue = since },
            new NpgsqlParameter<string> { TypedValue = role },
            new NpgsqlParameter<bool> { TypedValue = isDirectRun },
        ];

    public void Record(string ignoredPids, long unusedCount)
    {
        _ignoredPids =
        [
            .. ignoredPids
                .Split(' ', StringSplitOptions.RemoveEmptyEntries)
                .Select(pid => int.Parse(pid, CultureInfo.InvariantCulture)),
        ];
        AreAmbiguous = unusedCount > 0;
    }
}
