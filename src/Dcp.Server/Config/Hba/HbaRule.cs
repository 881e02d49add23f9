namespace Dcp.Server.Config.Hba;

/// <summary>A line of auth_hba_file: the clients that it applies to, and their login method. Immutable.</summary>
/// <param name="LdapOptions">The text after the method, unchanged; for ldap.</param>
internal sealed record HbaRule(
    int Line,
    HbaConnectionType ConnectionType,
    HbaNames Databases,
    HbaNames Users,
    HbaAddress Addresses,
    HbaMethod Method,
    IdentMap? Map,
    string LdapOptions
)
{
    /// <summary>The realm options of a gss rule.</summary>
    internal HbaRealm Realm { get; init; } = HbaRealm.Any;

    internal bool Matches(in HbaClient client)
    {
        var matchesType = client.Address is null
            ? ConnectionType == HbaConnectionType.Local
            : ConnectionType == HbaConnectionType.Host
                || ConnectionType == (client.UsesTls ? HbaConnectionType.HostSsl : HbaConnectionType.HostNoSsl);
        return matchesType
            && (client.Address is null || Addresses.Contains(client.Address))
            && Databases.MatchesDatabase(client)
            && Users.MatchesUser(client.User);
    }
}

/// <summary>The kind of connection that a rule applies to, which is its first word.</summary>
internal enum HbaConnectionType
{
    /// <summary>Unix sockets.</summary>
    Local,

    /// <summary>TCP, with or without encryption.</summary>
    Host,
    HostSsl,
    HostNoSsl,
}
