using Dcp.Server.Config;
using Dcp.Wire;
using Dcp.Wire.Authentication;

namespace Dcp.Server.Session;

/// <summary>The identity of a client. Each stage of the login adds to it.</summary>
internal sealed record ClientIdentity
{
    private SignedIdentity? _signedIdentity;

    internal string Database { get; init; } = "(nodb)";

    internal string User { get; init; } = "(nouser)";

    /// <summary>The address at which the client has connected has no entry for its database.</summary>
    internal bool IsWrongAddress { get; init; }

    /// <summary>The client came from a trusted load balancer without the required PROXY header.</summary>
    internal bool LacksProxyHeader { get; init; }

    /// <summary>The client's encryption, as in SHOW CLIENTS; empty without TLS.</summary>
    internal string TlsDescription { get; init; } = "";

    /// <summary>The startup parameters other than user and database.</summary>
    internal IReadOnlyList<KeyValuePair<string, string>> StartupParameters { get; init; } = [];

    /// <summary>
    /// An error in the startup parameters. The client receives it after authentication, as from PostgreSQL.
    /// </summary>
    internal ErrorFields? DeferredError { get; init; }

    internal ReplicationMode Replication { get; init; } = ReplicationMode.None;

    /// <summary>The client speaks protocol 3.2, which has longer cancel keys.</summary>
    internal bool HasLongCancelKey { get; init; }

    /// <summary>The startup packet looks like that of <see cref="NodePostgres"/>.</summary>
    internal bool MayBeNodePostgres { get; init; }

    /// <summary>The keys from the client's SCRAM login, which can open a server that has the same secret.</summary>
    internal ScramKeys? ScramKeys { get; init; }

    /// <summary>The name in its certificate that allowed the login; null: another method did.</summary>
    internal string? CertificateName { get; init; }

    /// <summary>The principal in the client's Kerberos ticket, as <c>NAME@REALM</c>; null without a ticket.</summary>
    internal string? Principal { get; init; }

    /// <summary>The password that an outside service has accepted (ldap, pam).</summary>
    internal UserSecret? Password { get; init; }

    /// <summary>The client has asked for the console and may use it.</summary>
    internal bool IsConsole { get; init; }

    /// <summary>The application_name of the login begins with this text.</summary>
    internal bool HasApplicationPrefix(string prefix) =>
        StartupParameters.Any(pair =>
            pair.Key == "application_name" && pair.Value.StartsWith(prefix, StringComparison.Ordinal)
        );

    /// <summary>The identity for row-level security. It is cached until a reload changes the entry.</summary>
    internal SignedIdentity GetSignedIdentity(IdentityConfig config) =>
        ReferenceEquals(_signedIdentity?.Config, config)
            ? _signedIdentity
            : _signedIdentity = new(config, SignedIdentity.GetName(config, this));
}
