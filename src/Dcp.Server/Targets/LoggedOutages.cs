using System.Net;

namespace Dcp.Server.Targets;

/// <summary>
/// Chooses one target to log a host's outage and its end, because a thousand databases may share the host. Any thread.
/// </summary>
internal sealed class LoggedOutages
{
    private readonly Lock _gate = new();
    private readonly Dictionary<(EndPoint?, string), TargetState> _loggers = [];
    private readonly Dictionary<TargetState, (EndPoint?, string)> _causes = [];

    /// <summary>Records that a target has gone down. False if another one has logged this cause for its host.</summary>
    internal bool Begin(TargetState target, string reason)
    {
        lock (_gate)
        {
            End(target);
            var cause = _causes[target] = (target.EndPoint, reason);
            if (_loggers.TryGetValue(cause, out var logger) && !logger.IsUp)
                return false;

            _loggers[cause] = target;
            return true;
        }
    }

    /// <summary>Forgets a target that is up, or no longer checked. False if its outage was not logged.</summary>
    internal bool End(TargetState target)
    {
        lock (_gate)
            return !_causes.Remove(target, out var cause)
                || (_loggers.GetValueOrDefault(cause) == target && _loggers.Remove(cause));
    }
}
