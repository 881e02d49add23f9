namespace Dcp.Client;

/// <summary>
/// libpq's rules for the parameters that protect a connection, so that no URL is less secure with dcp than with psql
/// (https://www.postgresql.org/docs/current/libpq-ssl.html). No message repeats a value, which could be a password.
/// </summary>
public static class LibpqSecurity
{
    /// <summary>The value of sslrootcert that selects the system's trust store.</summary>
    public const string SystemAuthorities = "system";

    public const string MissingAuthorityError =
        "sslmode=verify-ca needs sslrootcert: without it, any certificate from a public CA would be accepted";

    /// <summary>Parameters that can make a connection stricter, and the variables that have their defaults.</summary>
    private static readonly Dictionary<string, string> s_variablesByParameter = new(StringComparer.Ordinal)
    {
        ["sslmode"] = "PGSSLMODE",
        ["requiressl"] = "PGREQUIRESSL",
        ["sslrootcert"] = "PGSSLROOTCERT",
        ["sslcrl"] = "PGSSLCRL",
        ["sslcrldir"] = "PGSSLCRLDIR",
        ["sslcertmode"] = "PGSSLCERTMODE",
        ["ssl_min_protocol_version"] = "PGSSLMINPROTOCOLVERSION",
        ["channel_binding"] = "PGCHANNELBINDING",
        ["require_auth"] = "PGREQUIREAUTH",
        ["gssencmode"] = "PGGSSENCMODE",
        ["requirepeer"] = "PGREQUIREPEER",
    };

    /// <summary>The variable that has a parameter's default; null if dcp reads none.</summary>
    public static string? GetVariable(string parameter) => s_variablesByParameter.GetValueOrDefault(parameter);

    /// <summary>The parameter that protects a connection and is spelled like this name; null if none is.</summary>
    public static string? FindSimilar(string name) =>
        s_variablesByParameter.Keys.FirstOrDefault(known => NormalizeName(known) == NormalizeName(name));

    /// <summary>
    /// Rewrites the parameters so that sslmode alone says whether the certificate is verified, and removes those that
    /// it has dealt with. Returns an error if libpq would reject them, or would check something that dcp cannot.
    /// </summary>
    /// <param name="getVariable">Reads the environment, from which libpq takes its defaults.</param>
    public static string? Resolve(IDictionary<string, string> parameters, Func<string, string?> getVariable)
    {
        RequireTlsIf(parameters, "ssl", "true");
        RequireTlsIf(parameters, "requiressl", "1");
        AddDefaults(parameters, getVariable);

        var (sslMode, rootCert) = (Find(parameters, "sslmode"), Find(parameters, "sslrootcert"));
        if (rootCert == SystemAuthorities && sslMode is not (null or "verify-full"))
            return "sslrootcert=system requires sslmode=verify-full";
        if (rootCert == SystemAuthorities)
            parameters["sslmode"] = "verify-full";
        else if (rootCert is not null && sslMode == "require")
            parameters["sslmode"] = "verify-ca";
        return RemoveUnsupported(parameters);
    }

    private static void RequireTlsIf(IDictionary<string, string> parameters, string name, string value)
    {
        if (Find(parameters, name) != value)
            return;
        parameters.Remove(name);
        if (Find(parameters, "sslmode") is null or "disable" or "allow" or "prefer")
            parameters["sslmode"] = "require";
    }

    /// <summary>
    /// The environment can only make a connection stricter, because it is often shared with an application, whose
    /// PGSSLMODE=disable is meant for its connection to dcp.
    /// </summary>
    private static void AddDefaults(IDictionary<string, string> parameters, Func<string, string?> getVariable)
    {
        foreach (var (name, variable) in s_variablesByParameter.Where(pair => pair.Key != "requiressl"))
        {
            if (getVariable(variable) is { Length: > 0 } value and not ("disable" or "allow" or "prefer"))
                parameters.TryAdd(name, value);
        }

        if (getVariable(s_variablesByParameter["requiressl"]) == "1")
            parameters.TryAdd("sslmode", "require");
        if (Find(parameters, "sslmode") is not ("require" or "verify-ca" or "verify-full"))
            return;
        AddDefaultFile("sslrootcert", "root.crt");
        AddDefaultFile("sslcrl", "root.crl");

        void AddDefaultFile(string name, string file)
        {
            if (LibpqLogin.FindInHome($".postgresql/{file}", getVariable) is { } path)
                parameters.TryAdd(name, path);
        }
    }

    private static string? RemoveUnsupported(IDictionary<string, string> parameters)
    {
        var hasRevocationList = parameters.Remove("sslcrl") | parameters.Remove("sslcrldir");
        if (hasRevocationList && Find(parameters, "sslmode") is "verify-ca" or "verify-full")
            return "dcp cannot check revocation lists: remove sslcrl, sslcrldir and ~/.postgresql/root.crl";
        if (Find(parameters, "gssencmode") is not (null or "disable" or "prefer"))
            return "dcp supports only gssencmode=disable and prefer: use sslmode instead";
        var hosts = Find(parameters, "host")?.Split(',') ?? [];
        if (parameters.Remove("requirepeer") && hosts.Any(host => host is ['/' or '@', ..]))
            return "dcp cannot check requirepeer: restrict access to the socket's directory instead";
        if (parameters.ContainsKey("service"))
            return "dcp does not read service files: put the service's parameters in the URL";
        if (parameters.Remove("sslcertmode", out var certificateMode) && certificateMode is not ("allow" or "disable"))
            return "dcp supports only sslcertmode=allow and disable";
        if (certificateMode == "disable")
        {
            parameters.Remove("sslcert");
            parameters.Remove("sslkey");
        }

        return null;
    }

    private static string? Find(IDictionary<string, string> parameters, string name) =>
        parameters.TryGetValue(name, out var value) ? value : null;

    private static string NormalizeName(string name) =>
        string.Concat(name.Where(char.IsAsciiLetter)).ToLowerInvariant();
}
