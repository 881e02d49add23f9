using System.Globalization;
using Dcp.Server.Pools;

namespace Dcp.Cli.Switchover;

/// <summary>One instance's answer to IDENTIFY for one entry.</summary>
internal sealed class EntryReport(ConsoleLink link, string entry, Dictionary<string, string> row)
{
    internal ConsoleLink Link => link;

    internal string Entry => entry;

    /// <summary>The instance's name in messages.</summary>
    internal string Instance => row.GetValueOrDefault("node") ?? link.Settings.DisplayName;

    /// <summary>Changes with each restart, also an online one.</summary>
    internal string Process => row["process"];

    /// <summary>The number of instances that this one knows of, including itself.</summary>
    internal long InstanceCount => ReadNumber("instances");

    internal bool IsPaused => row["paused"] == "1";

    /// <summary>Each PAUSE or KILL adds one.</summary>
    internal long PauseCount => ReadNumber("pauses");

    internal long ConnectionCount => ReadNumber("connections");

    /// <summary>Null if the entry has no usable host, or leads to several databases.</summary>
    internal DatabaseIdentity? Identity { get; } =
        DatabaseIdentity.FromCells([row["system_id"], row["oid"], row["timeline"], row["role"], row["start_time"]]);

    /// <summary>The first identity that the instance has seen during its present pause.</summary>
    internal DatabaseIdentity? IdentityAtPause { get; } = DatabaseIdentity.FromCells(row["at_pause"].Split(' '));

    internal TimeSpan PauseDuration => TimeSpan.FromMilliseconds(ReadNumber("pause_ms"));

    internal string SqlState => row["sqlstate"];

    /// <summary>With an <see cref="Identity"/>, the entry's other hosts whose login has failed.</summary>
    internal string Error => row["error"];

    /// <summary>The clients that a move would disconnect; empty during a pause.</summary>
    internal string BoundClients => row["clients"];

    internal string Destination => Identity is null ? Error : $"{row["host"]} ({Identity})";

    public override string ToString() => $"{entry} on {Instance}";

    private long ReadNumber(string column) => long.Parse(row[column], CultureInfo.InvariantCulture);
}
