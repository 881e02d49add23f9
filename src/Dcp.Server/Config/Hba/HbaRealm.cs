namespace Dcp.Server.Config.Hba;

/// <summary>The options of a gss rule for the realm of a principal (<c>NAME@REALM</c>), as in PostgreSQL.</summary>
/// <param name="IncludesRealm">The name that is compared includes the realm (include_realm).</param>
/// <param name="RequiredRealm">The only realm that is allowed (krb_realm); null: any.</param>
internal sealed record HbaRealm(bool IncludesRealm, string? RequiredRealm)
{
    internal static HbaRealm Any { get; } = new(true, null);

    /// <summary>
    /// Null if the principal may log in as the user. Otherwise the reason for the log.
    /// </summary>
    internal string? GetRejectionReason(string principal, string user, IdentMap? map)
    {
        var atSignIndex = principal.IndexOf('@', StringComparison.Ordinal);
        var realm = atSignIndex < 0 ? "" : principal[(atSignIndex + 1)..];
        if (RequiredRealm is not null && realm != RequiredRealm)
            return $"gss: {principal} is not in the realm {RequiredRealm} (krb_realm)";
        var name = atSignIndex < 0 || IncludesRealm ? principal : principal[..atSignIndex];
        if (map is not null)
            return map.Allows([name], user) ? null : $"gss: the map does not allow {name} to log in as {user}";
        return name == user ? null : $"gss: {name} cannot log in as {user}: the names differ, and the rule has no map";
    }
}
