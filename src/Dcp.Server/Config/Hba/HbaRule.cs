namespace Dcp.Server.Config.Hba;

/// <summary>A line of auth_hba_file: the clients that it applies to, and their login method. Immutable.</summary>
/// <param name="Options">The text after the method, unchanged; for ldap.</param>
internal sealed record HbaRule(
    int Line,
    HbaConnection Connection,
    HbaNames Databases,
    HbaNames Users,
    HbaAddress Addresses,
    HbaMethod Method,
    IdentMap? Map,
    string Options
)
{
    /// <summary>Of gss.</summary>
    internal HbaRealm Realm { get; init; } = HbaRealm.Any;

    internal bool Matches(in HbaClient client)
    {
        var connection = client.Address is null
            ? Connection == HbaConnection.Local
            : Connection == HbaConnection.Host
                || Connection == (client.Tls ? HbaConnection.HostSsl : HbaConnection.HostNoSsl);
        return connection
            && (client.Address is null || Addresses.Contains(client.Address))
            && Databases.MatchesDatabase(client)
            && Users.MatchesUser(client.User);
    }
}
