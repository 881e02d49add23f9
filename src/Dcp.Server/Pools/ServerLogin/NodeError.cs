using Dcp.Server.Config;
using Dcp.Server.Targets;
using Dcp.Wire;
using Dcp.Wire.Authentication;

namespace Dcp.Server.Pools;

/// <summary>Tells a login error that the next node may not have from one that all nodes would repeat.</summary>
internal static class NodeError
{
    /// <summary>
    /// A wrong password must cost one attempt, because more could lock the account. LDAP and tokens reject one with the
    /// same code as a failed lookup of the user, but only after they have asked for it.
    /// </summary>
    internal static bool Matches(Dialect dialect, ConnectFailure? failure, BackendLogin? login) =>
        dialect.LoginsFailOnSingleNodes
        && failure?.LoginFailure?.ServerError?.SqlState switch
        {
            null or SqlState.InvalidPassword or SqlState.InvalidCatalogName => false,
            SqlState.InvalidAuthorization => login is not { WasPasswordRequested: true },
            _ => true,
        };
}
