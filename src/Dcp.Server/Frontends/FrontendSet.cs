using System.Net;
using Dcp.Net;
using Dcp.Server.Config;
using Dcp.Server.Targets;
using Dcp.Server.Telemetry;
using Dcp.Wire.Authentication;

namespace Dcp.Server.Frontends;

/// <summary>
/// All frontends of the process. A reload keeps those that are still configured, with their sessions. Any thread may
/// read; only one at a time may reconfigure.
/// </summary>
internal sealed class FrontendSet(IReadOnlyList<Reactor> reactors, Resolver resolver, PoolerLog log)
{
    private volatile Frontend[] _frontends = [];

    /// <summary>Frontends that are no longer configured but still have clients.</summary>
    private volatile Frontend[] _drainingFrontends = [];

    /// <summary>The frontends in the order of the file.</summary>
    internal IReadOnlyList<Frontend> All => _frontends;

    /// <summary>The number of clients of all frontends.</summary>
    internal int ClientCount =>
        _frontends.Sum(frontend => frontend.ClientCount) + _drainingFrontends.Sum(frontend => frontend.ClientCount);

    /// <summary>
    /// Applies a changed configuration. Returns the new and the removed frontends; the caller opens and closes their
    /// listeners.
    /// </summary>
    internal (IReadOnlyList<Frontend> Added, IReadOnlyList<Frontend> Removed) Configure(
        IReadOnlyList<FrontendConfig> configs
    )
    {
        var existingByName = _frontends.ToDictionary(frontend => frontend.Name, StringComparer.Ordinal);
        List<Frontend> frontends = [];
        List<Frontend> added = [];
        foreach (var config in configs)
        {
            if (existingByName.GetValueOrDefault(config.Name) is { } existing)
            {
                existing.Configure(config);
                frontends.Add(existing);
                continue;
            }

            Frontend frontend = new(config, reactors, log, CreateTargets);
            added.Add(frontend);
            frontends.Add(frontend);
        }

        Frontend[] removed = [.. _frontends.Except(frontends)];
        foreach (var removedFrontend in removed)
            removedFrontend.Targets.Stop();
        _drainingFrontends = [.. _drainingFrontends.Where(frontend => frontend.ClientCount > 0), .. removed];
        _frontends = [.. frontends];
        foreach (var frontend in added)
            frontend.Targets.Start();
        return (added, removed);
    }

    /// <summary>Runs periodic maintenance for all frontends. Called a few times a second.</summary>
    internal void OnHeartbeat()
    {
        foreach (var frontend in _frontends)
            frontend.Targets.OnHeartbeat();
    }

    /// <summary>Closes every connection.</summary>
    internal void TerminateAll()
    {
        foreach (var frontend in _frontends.Concat(_drainingFrontends))
            frontend.Terminate(_ => true, TerminationState.Killed);
    }

    /// <summary>
    /// Closes the connections of clients whose local address matches <paramref name="isAddressRemoved"/>, because they
    /// could receive nothing more.
    /// </summary>
    internal void TerminateAt(Func<EndPoint?, bool> isAddressRemoved)
    {
        foreach (var frontend in _frontends.Concat(_drainingFrontends))
            frontend.Terminate(session => isAddressRemoved(session.Destination), TerminationState.Killed);
    }

    private TargetSet CreateTargets(Frontend frontend)
    {
        TargetServices services = new(reactors, resolver, log, GetHealthCheckLogin)
        {
            OnTargetChanged = frontend.OnTargetChanged,
        };
        return new TargetSet(frontend.Name, services, frontend.Config.Balance, frontend.Config.Servers);
    }

    private static DatabaseLogin GetHealthCheckLogin(TargetEntry entry)
    {
        var user = entry.Check.User ?? DatabaseLogin.DefaultCheckUser;
        var credentials = ServerCredentials.FromPassword(user, entry.Check.Password?.Text ?? "");
        return new DatabaseLogin(credentials, entry.Check.DbName ?? user);
    }
}
