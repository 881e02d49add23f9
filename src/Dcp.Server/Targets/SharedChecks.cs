using System.Net;
using Dcp.Server.Config;

namespace Dcp.Server.Targets;

/// <summary>
/// The health checks of some sets of targets: one <see cref="SharedCheck"/> for each address, kind of check and login,
/// however many databases use it. Any thread, under the lock of the member's set.
/// </summary>
internal sealed class SharedChecks
{
    private readonly Lock _gate = new();
    private readonly Dictionary<CheckKey, (SharedCheck Check, int Members)> _all = [];

    /// <summary>Starts the checks of a member, if it should have some and does not have those yet.</summary>
    internal void Start(TargetSet set, Member member)
    {
        var (entry, config) = (member.Entry, member.Entry.Check);
        if (set.IsStopped || member.EndPoint is not { } endPoint || member.Admin == AdminState.Maint)
            return;
        if (!config.IsOn && config.AgentPort is null)
            return;
        var access = set.Services.Access(entry);
        // The operator's own query may read tables, unless the same one runs in every database that clients name.
        var isAboutDatabase = config.Query != CheckConfig.None.Query && !access.MayLackDatabase;
        CheckKey key = new(
            endPoint,
            entry.Target,
            config,
            entry.CheckProxy,
            config.Method.Kind is CheckKind.Pgsql or CheckKind.Query ? access.Credentials.User : null,
            isAboutDatabase ? access.DbName : null
        );
        if (member.Checks?.Check.Key == key)
            return;
        Stop(member);
        lock (_gate)
        {
            var (check, members) = _all.GetValueOrDefault(key);
            check ??= new SharedCheck(key, set, member);
            _all[key] = (check, members + 1);
            check.Add(member.Checks = new CheckedMember(check, set, member));
            if (members == 0)
                check.Start();
        }
    }

    /// <summary>Stops the checks of a member.</summary>
    internal void Stop(Member member)
    {
        if (member.Checks is not { Check: var check } leaving)
            return;
        member.Checks = null;
        lock (_gate)
        {
            check.Remove(leaving);
            if (_all[check.Key].Members is > 1 and var members)
            {
                _all[check.Key] = (check, members - 1);
                return;
            }

            _all.Remove(check.Key);
            check.Stop();
        }
    }
}

/// <summary>The properties that members must have in common to share a check.</summary>
/// <param name="User">Null if the check does not log in.</param>
/// <param name="DbName">Null if the check may log in to the database of any of the members.</param>
internal sealed record CheckKey(
    EndPoint EndPoint,
    Target Target,
    CheckConfig Config,
    ProxyProtocol Proxy,
    string? User,
    string? DbName
);
