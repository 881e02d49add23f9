using Dcp.Server.Config;

namespace Dcp.Server.Targets;

/// <summary>
/// A check's login that no host of a database accepts says nothing about the hosts, and pools verify the role
/// themselves. A frontend or a query of the operator's has no such substitute.
/// </summary>
internal static class RefusedCheckLogin
{
    /// <summary>Lets such a result pass, as that of a check without a password does.</summary>
    internal static CheckResult Excuse(CheckResult result, TargetState host, IEnumerable<TargetState> hosts) =>
        result is { Passed: false, SqlState: ['2', '8', ..] }
        && host.Entry.Check is { ExpectedValue: null, Query: var query }
        && query == CheckConfig.None.Query
        && !hosts.Any(other =>
            other != host && other.Health?.Report.LastResult is { Passed: true, LacksPassword: false }
        )
            ? result with
            {
                Passed = true,
                Code = "L7OK",
                LacksPassword = true,
            }
            : result;
}
