namespace Dcp.Server.Config;

/// <summary>Settings for measuring the lag of standbys.</summary>
/// <param name="Most">Maximum lag of a standby that gets connections.</param>
/// <param name="Inter">Time between two queries.</param>
/// <param name="Wait">Time for which a read waits for a standby; null if the entry does not route reads.</param>
public sealed record LagConfig(TimeSpan Most, TimeSpan Inter, TimeSpan? Wait);
