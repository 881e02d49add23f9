using System.Globalization;

namespace Dcp.Client;

/// <summary>
/// Finds the user, password and client certificate that a URL leaves out, in the same places as libpq
/// (https://www.postgresql.org/docs/current/libpq-envars.html).
/// </summary>
/// <param name="parameters">The URL's parameters, with valid ports.</param>
/// <param name="getVariable">Reads the environment.</param>
public sealed class LibpqLogin(IReadOnlyDictionary<string, string> parameters, Func<string, string?> getVariable)
{
    public string User => Find("user", "PGUSER") ?? Environment.UserName;

    /// <summary>Reads the environment. As in libpq, the account's directory replaces a missing HOME.</summary>
    public static string? GetProcessVariable(string name) =>
        name == "HOME"
            ? Environment.GetFolderPath(Environment.SpecialFolder.UserProfile)
            : Environment.GetEnvironmentVariable(name);

    /// <summary>The parameters sslcert and sslkey, as far as there are files for them.</summary>
    public IEnumerable<(string Name, string Value)> FindCertificate()
    {
        if (
            Find("sslcertmode", "PGSSLCERTMODE") == "disable"
            || FindFile("sslcert", "PGSSLCERT", "crt") is not { } certificate
        )
            return [];
        return FindFile("sslkey", "PGSSLKEY", "key") is { } key
            ? [("sslcert", certificate), ("sslkey", key)]
            : [("sslcert", certificate)];
    }

    /// <summary>The password for one host; null if there is none. An empty password is none.</summary>
    /// <param name="warn">Receives the reason why the password file is ignored.</param>
    public string? FindPassword(string host, int port, Action<string> warn)
    {
        if (Find("password", "PGPASSWORD") is { } password)
            return password;
        return PasswordFile.GetPath(parameters.GetValueOrDefault("passfile"), getVariable) is { } path
            ? NullIfEmpty(PasswordFile.Find(path, host, port, parameters.GetValueOrDefault("dbname", User), User, warn))
            : null;
    }

    /// <summary>The password for a pooler, which has one for all hosts; null if there is none.</summary>
    public string? FindCommonPassword(Action<string> warn)
    {
        var ports = parameters.GetValueOrDefault("port", "5432").Split(',');
        HashSet<string> warnings = [];
        List<string> passwords = [];
        foreach (var (index, host) in parameters["host"].Split(',').Index())
        {
            var port = int.Parse(ports[index % ports.Length], CultureInfo.InvariantCulture);
            if (FindPassword(host, port, text => warnings.Add(text)) is { } password)
                passwords.Add(password);
        }

        if (passwords.Distinct().Count() > 1)
            warnings.Add(
                "the password file has different passwords for the URL's hosts, but the pooler uses the first for all"
            );
        foreach (var warning in warnings)
            warn(warning);
        return passwords.FirstOrDefault();
    }

    /// <summary>The path of a file in the home directory; null if it does not exist.</summary>
    internal static string? FindInHome(string file, Func<string, string?> getVariable) =>
        getVariable("HOME") is { Length: > 0 } home && Path.Exists($"{home}/{file}") ? $"{home}/{file}" : null;

    /// <summary>A variable's missing file is ignored, because it may be meant for another container.</summary>
    private string? FindFile(string parameter, string variable, string extension)
    {
        if (parameters.TryGetValue(parameter, out var file))
            return file;
        file = NullIfEmpty(getVariable(variable)) ?? FindInHome($".postgresql/postgresql.{extension}", getVariable);
        return File.Exists(file) ? file : null;
    }

    private string? Find(string parameter, string variable) =>
        parameters.GetValueOrDefault(parameter) ?? NullIfEmpty(getVariable(variable));

    private static string? NullIfEmpty(string? text) => text is "" ? null : text;
}
