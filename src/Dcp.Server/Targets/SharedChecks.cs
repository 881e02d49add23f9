using System.Net;
using Dcp.Server.Config;

namespace Dcp.Server.Targets;

/// <summary>
/// The health checks of some sets of targets: one <see cref="SharedCheck"/> for each address, kind of check and login,
/// however many databases use it. Any thread, under the lock of the target's set.
/// </summary>
internal sealed class SharedChecks
{
    private readonly Lock _gate = new();
    private readonly Dictionary<CheckKey, (SharedCheck Check, int SubscriberCount)> _checksByKey = [];

    /// <summary>Starts a target's configured checks, unless they are already running.</summary>
    internal void Start(TargetSet set, TargetState target)
    {
        var (entry, config) = (target.Entry, target.Entry.Check);
        if (set.IsStopped || target.EndPoint is not { } endPoint || target.AdminState == AdminState.Maint)
            return;
        if (!config.IsEnabled && config.AgentPort is null)
            return;
        var checkLogin = set.Services.GetHealthCheckLogin(entry);
        // The operator's own query may read tables, unless the same one runs in every database that clients name.
        var isDatabaseSpecific = config.Query != CheckConfig.None.Query && !checkLogin.MayLackDatabase;
        // Behind one address, the options may select a cluster that is down while the others are up.
        var isOptionSpecific =
            isDatabaseSpecific || checkLogin.Options?.Contains("cluster", StringComparison.Ordinal) == true;
        var logsIn = config.Method.Kind is CheckKind.Pgsql or CheckKind.Query;
        CheckKey key = new(
            endPoint,
            entry.Target,
            config,
            entry.CheckProxyProtocol,
            logsIn ? checkLogin.Credentials.User : null,
            logsIn ? checkLogin.Tls.SettingsKey : null,
            isDatabaseSpecific ? checkLogin.DbName : null,
            logsIn && isOptionSpecific ? checkLogin.Options : null
        );
        if (target.CheckSubscription?.Check.Key == key)
            return;
        Stop(target);
        lock (_gate)
        {
            var (check, subscriberCount) = _checksByKey.GetValueOrDefault(key);
            check ??= new SharedCheck(key, set, target);
            _checksByKey[key] = (check, subscriberCount + 1);
            check.Add(target.CheckSubscription = new CheckSubscription(check, set, target));
            if (subscriberCount == 0)
                check.Start();
        }
    }

    /// <summary>Stops the checks of a target.</summary>
    internal void Stop(TargetState target)
    {
        if (target.CheckSubscription is not { Check: var check } subscription)
            return;
        target.CheckSubscription = null;
        lock (_gate)
        {
            check.Remove(subscription);
            if (_checksByKey[check.Key].SubscriberCount is > 1 and var subscriberCount)
            {
                _checksByKey[check.Key] = (check, subscriberCount - 1);
                return;
            }

            _checksByKey.Remove(check.Key);
            check.Stop();
        }
    }
}

/// <summary>The properties that targets must have in common to share a check.</summary>
/// <param name="User">Null if the check does not log in.</param>
/// <param name="TlsKey">Null if the check does not log in.</param>
/// <param name="DbName">Null if the check may log in to the database of any of the targets.</param>
/// <param name="Options">Null if the check may use the options of any of the targets.</param>
internal sealed record CheckKey(
    EndPoint EndPoint,
    Target Target,
    CheckConfig Config,
    ProxyProtocol Proxy,
    string? User,
    string? TlsKey,
    string? DbName,
    string? Options
);
