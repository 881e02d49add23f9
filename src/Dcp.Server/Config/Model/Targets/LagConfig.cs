namespace Dcp.Server.Config;

/// <summary>Settings for measuring the lag of standbys.</summary>
/// <param name="MaxLag">Maximum lag of a standby that gets connections.</param>
/// <param name="PollInterval">Time between two queries.</param>
/// <param name="CatchUpTimeout">Time for which a read waits for a standby; null if the entry does not route
/// reads.</param>
public sealed record LagConfig(TimeSpan MaxLag, TimeSpan PollInterval, TimeSpan? CatchUpTimeout);
