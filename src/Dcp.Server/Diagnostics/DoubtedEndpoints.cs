using Dcp.Server.Config;
using Dcp.Server.Targets;
using Dcp.Server.Telemetry;

namespace Dcp.Server.Diagnostics;

/// <summary>
/// Collects the targets with an <see cref="AddressIdentity.Doubt"/>, as one problem for each host. Hundreds of entries
/// may share a host. One thread at a time.
/// </summary>
internal sealed class DoubtedEndpoints
{
    private readonly List<Use> _uses = [];

    internal void Check(TargetSet owner, TargetState target)
    {
        if (target is { Entry.Lag: not null, Lag.Identity.Doubt: { } doubt })
            _uses.Add(new Use(owner, target.Entry.Target, doubt));
    }

    /// <summary>Adds the problems of the targets that were checked since the last call.</summary>
    internal void MoveTo(List<Problem> problems)
    {
        if (_uses.Count == 0)
            return;
        problems.AddRange(_uses.GroupBy(use => use.Host).Select(ToProblem));
        _uses.Clear();
    }

    private static Problem ToProblem(IGrouping<Target, Use> uses)
    {
        var doubt = uses.First().Doubt;
        var effects = uses.GroupBy(use => use.Owner.ExcludesPrimary, use => use.Owner.Name)
            .OrderByDescending(owners => owners.Key)
            .Select(owners =>
                owners.Key
                    ? $"max_lag is not enforced for {UnavailableTargets.FormatOwners(owners)}."
                    : $"Reads of {UnavailableTargets.FormatOwners(owners)} go to the primary or to other standbys."
            );
        return new Problem(ProblemKind.Endpoint, Severity.Warning, $"{uses.Key}")
        {
            Summary = $"host {uses.Key} {doubt}, so its lag is unknown",
            Evidence = string.Join(' ', effects),
            Remedy =
                doubt == AddressIdentity.SeveralStandbys
                    ? "List the standbys in the entry's host instead of this address, and run RELOAD."
                    : "Let the entry's users call pg_postmaster_start_time().",
        };
    }

    private sealed record Use(TargetSet Owner, Target Host, string Doubt);
}
