using System.Text;

namespace Dcp.Client;

/// <summary>
/// Reads libpq's password file, which is <c>~/.pgpass</c> unless PGPASSFILE or <c>passfile</c> is set
/// (https://www.postgresql.org/docs/current/libpq-pgpass.html). Lines have the form
/// <c>host:port:database:user:password</c>, and the first match wins. A field of <c>*</c> matches anything, and a
/// backslash escapes the next character.
/// </summary>
public static class PasswordFile
{
    private const string PathVariable = "PGPASSFILE";
    private const UnixFileMode GroupAndOtherBits = (UnixFileMode)0b000_111_111;

    /// <summary>
    /// Default socket directories. Their passwords are listed under <c>localhost</c>.
    /// </summary>
    private static readonly string[] s_defaultSocketDirectories = ["/tmp", "/var/run/postgresql", "/run/postgresql"];

    /// <summary>The password file; null if none is set and there is no home directory.</summary>
    /// <param name="passfile">The connection parameter of that name.</param>
    public static string? GetPath(string? passfile, Func<string, string?> getVariable) =>
        (passfile ?? getVariable(PathVariable)) is { Length: > 0 } path
            ? path
            : LibpqLogin.FindInHome(".pgpass", getVariable);

    /// <summary>
    /// Returns the password, or null if the file is missing, is insecure or has no matching line.
    /// </summary>
    /// <param name="warn">Receives libpq's warning if the file exists but is ignored.</param>
    public static string? Find(string path, string host, int port, string database, string user, Action<string> warn)
    {
        try
        {
            if (Directory.Exists(path))
            {
                warn($"password file \"{path}\" is not a plain file");
                return null;
            }

            if (!File.Exists(path))
                return null;
            if (!OperatingSystem.IsWindows() && (File.GetUnixFileMode(path) & GroupAndOtherBits) != 0)
            {
                warn($"password file \"{path}\" has group or world access; permissions should be u=rw (0600) or less");
                return null;
            }

            return Find(File.ReadLines(path), host, port, database, user);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            warn($"password file \"{path}\" cannot be read: {e.Message}");
            return null;
        }
    }

    /// <summary>The password in the first matching line.</summary>
    public static string? Find(IEnumerable<string> lines, string host, int port, string database, string user)
    {
        string[] expected =
        [
            s_defaultSocketDirectories.Contains(host.TrimEnd('/')) ? "localhost" : host,
            $"{port}",
            database,
            user,
        ];
        foreach (var line in lines)
        {
            if (line.Length == 0 || line[0] == '#')
                continue;
            ReadOnlySpan<char> rest = line;
            var matches = true;
            for (var i = 0; matches && i < expected.Length; i++)
                matches = TryMatchField(ref rest, expected[i]);
            if (matches)
                return ReadField(rest);
        }

        return null;
    }

    /// <summary>Consumes a field and its colon. False if the field does not match or ends the line.</summary>
    private static bool TryMatchField(ref ReadOnlySpan<char> rest, string expected)
    {
        if (rest.StartsWith("*:"))
        {
            rest = rest[2..];
            return true;
        }

        var matchedLength = 0;
        for (var i = 0; i < rest.Length; i++)
        {
            if (rest[i] == ':' && matchedLength == expected.Length)
            {
                rest = rest[(i + 1)..];
                return true;
            }

            if (rest[i] == '\\' && ++i == rest.Length)
                return false;
            if (matchedLength == expected.Length || rest[i] != expected[matchedLength++])
                return false;
        }

        return false;
    }

    /// <summary>Reads the last field, up to the first unescaped colon.</summary>
    private static string ReadField(ReadOnlySpan<char> rest)
    {
        StringBuilder field = new();
        for (var i = 0; i < rest.Length && rest[i] != ':'; i++)
        {
            if (rest[i] == '\\' && i + 1 < rest.Length)
                i++;
            field.Append(rest[i]);
        }

        return field.ToString();
    }
}
