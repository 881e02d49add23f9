namespace Dcp.Server.Config.Hba;

/// <summary>Reads one line of auth_hba_file: <c>TYPE DATABASES USERS [ADDRESS] METHOD [OPTIONS]</c>.</summary>
internal static class HbaLine
{
    /// <summary>Null if the line is not a valid rule; <paramref name="error"/> then has the reason.</summary>
    internal static HbaRule? Read(
        HbaTokens tokens,
        int lineNumber,
        IdentMaps maps,
        Func<string, string?> readFile,
        out string error
    )
    {
        tokens.TryReadWord(out var type, out _);
        if (ParseConnectionType(type) is not { } connectionType)
        {
            error = $"invalid connection type \"{type}\"; expected local, host, hostssl or hostnossl";
            return null;
        }

        if (HbaNames.Read(tokens, isDatabaseList: true, readFile, out error) is not { } databases)
            return null;
        if (HbaNames.Read(tokens, isDatabaseList: false, readFile, out error) is not { } users)
            return null;
        var addresses = connectionType == HbaConnectionType.Local ? HbaAddress.All : HbaAddress.Read(tokens, out error);
        if (addresses is null)
            return null;
        tokens.TryReadWord(out var methodName, out _);
        if (ParseMethod(methodName) is not { } method)
        {
            error = methodName switch
            {
                "" => "missing authentication method",
                "oauth" or "ident" or "radius" or "sspi" or "bsd" =>
                    $"dcp does not support the authentication method \"{methodName}\"",
                _ => $"invalid authentication method \"{methodName}\"",
            };
            return null;
        }

        error = ValidateMethod(method, connectionType);
        if (error.Length > 0)
            return null;
        if (method == HbaMethod.Ldap)
            return new HbaRule(lineNumber, connectionType, databases, users, addresses, method, null, tokens.Rest);
        return TryReadOptions(tokens, method, maps, out var map, out var realm, out error)
            ? new HbaRule(lineNumber, connectionType, databases, users, addresses, method, map, "") { Realm = realm }
            : null;
    }

    private static HbaConnectionType? ParseConnectionType(string type) =>
        type switch
        {
            "local" => HbaConnectionType.Local,
            "host" or "hostnogssenc" => HbaConnectionType.Host,
            "hostssl" => HbaConnectionType.HostSsl,
            "hostnossl" => HbaConnectionType.HostNoSsl,
            _ => null,
        };

    private static HbaMethod? ParseMethod(string word) =>
        word switch
        {
            "trust" => HbaMethod.Trust,
            "reject" => HbaMethod.Reject,
            "md5" => HbaMethod.Md5,
            "password" or "plain" => HbaMethod.Password,
            "scram-sha-256" => HbaMethod.ScramSha256,
            "peer" => HbaMethod.Peer,
            "cert" => HbaMethod.Cert,
            "ldap" => HbaMethod.Ldap,
            "pam" => HbaMethod.Pam,
            "gss" => HbaMethod.Gss,
            "passthrough" => HbaMethod.Passthrough,
            _ => null,
        };

    private static string ValidateMethod(HbaMethod method, HbaConnectionType connectionType) =>
        method switch
        {
            HbaMethod.Peer when connectionType != HbaConnectionType.Local =>
                "peer authentication is only supported on local sockets",
            HbaMethod.Cert when connectionType is HbaConnectionType.Local or HbaConnectionType.HostNoSsl =>
                "cert authentication requires a TLS connection",
            HbaMethod.Gss when connectionType == HbaConnectionType.Local =>
                "gss authentication is not supported on local sockets",
            _ => "",
        };

    /// <summary>
    /// The options of all methods but ldap: <c>map=NAME</c> for those that compare names, and of gss
    /// <c>include_realm</c> and <c>krb_realm</c>.
    /// </summary>
    private static bool TryReadOptions(
        HbaTokens tokens,
        HbaMethod method,
        IdentMaps maps,
        out IdentMap? map,
        out HbaRealm realm,
        out string error
    )
    {
        map = null;
        realm = HbaRealm.Any;
        error = "";
        while (tokens.TryReadWord(out var option, out _))
        {
            var equalsIndex = option.IndexOf('=', StringComparison.Ordinal);
            var (name, value) = equalsIndex < 0 ? (option, "") : (option[..equalsIndex], option[(equalsIndex + 1)..]);
            switch (name, method)
            {
                case ("map", HbaMethod.Peer or HbaMethod.Cert or HbaMethod.Gss):
                    map = maps.Find(value);
                    if (map is null)
                        error = $"auth_ident_file has no map \"{value}\"";
                    break;
                case ("include_realm", HbaMethod.Gss) when value is "0" or "1":
                    realm = realm with { IncludesRealm = value == "1" };
                    break;
                case ("krb_realm", HbaMethod.Gss) when value.Length > 0:
                    realm = realm with { RequiredRealm = value };
                    break;
                case ("clientcert", _):
                    error =
                        $"dcp does not support \"{option}\"; to require a certificate, use the method cert without "
                        + "this option, or client_tls_sslmode = verify-full";
                    break;
                default:
                    error = $"invalid option \"{option}\" for this authentication method";
                    break;
            }

            if (error.Length > 0)
                return false;
        }

        if (!tokens.AtEnd)
            error = "unexpected comma after the authentication method";
        return error.Length == 0;
    }
}
