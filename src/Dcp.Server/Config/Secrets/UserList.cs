using Dcp.Server.Config.Ini;
using Dcp.Wire;
using Dcp.Wire.Authentication;

namespace Dcp.Server.Config.Secrets;

/// <summary>
/// The users of an auth_file. A line is <c>"user" "secret"</c>. The rest of the line is ignored, <c>""</c> stands for a
/// quote, and a line that begins with <c>;</c> is a comment. Immutable.
/// </summary>
public sealed class UserList
{
    /// <summary>Longest user name in bytes, as in PgBouncer.</summary>
    public const int MaxNameLength = 127;

    /// <summary>Longest usable secret in bytes, as in PgBouncer.</summary>
    public const int MaxSecretLength = 65_530;

    private const string ScramFormat = "SCRAM-SHA-256$iterations:salt$storedkey:serverkey";

    private readonly Dictionary<string, UserSecret> _secrets;

    private UserList(Dictionary<string, UserSecret> secrets)
    {
        _secrets = secrets;
        IsMostlyScram = secrets.Values.Count(secret => secret.Kind == SecretKind.Scram) * 2 > secrets.Count;
    }

    public static UserList Empty { get; } = new([]);

    public int Count => _secrets.Count;

    /// <summary>More than half of the secrets are SCRAM ones.</summary>
    public bool IsMostlyScram { get; }

    public IEnumerable<string> Names => _secrets.Keys;

    /// <summary>The secret of a user, or null if the user is unknown.</summary>
    public UserSecret? Find(string user) => _secrets.GetValueOrDefault(user);

    public bool Contains(string user) => _secrets.ContainsKey(user);

    internal static UserList Create(string user, string secret) =>
        new(new(StringComparer.Ordinal) { [user] = UserSecret.Parse(secret) });

    /// <summary>This list, and the users of the other one that are not in it.</summary>
    internal UserList Union(UserList other) =>
        other.Count == 0
            ? this
            : new(_secrets.UnionBy(other._secrets, user => user.Key).ToDictionary(StringComparer.Ordinal));

    /// <summary>
    /// The list, or null if the file cannot be read. That is reported at <paramref name="referencedAt"/>, unless one of
    /// its lines is the reason.
    /// </summary>
    internal static UserList? Read(
        string path,
        ProblemList problems,
        Position referencedAt,
        ProblemSeverity unreadableSeverity,
        ConfigMemory memory
    )
    {
        // Names and passwords are bytes, in the encoding that their clients use.
        if (TextFile.ReadUndecoded(path, TextFile.MaxUserListSize, out var at, out var error) is { } bytes)
            return Parse(bytes, path, problems, memory);
        if (at.Line == 0)
            (at, error) = (
                referencedAt,
                $"auth_file {path}: {error}{(Path.IsPathRooted(path) ? "" : $" (relative to {Directory.GetCurrentDirectory()})")}"
            );
        problems.Add(unreadableSeverity, at, error);
        return null;
    }

    /// <summary>Reads the text of an auth_file. Invalid lines are reported and ignored.</summary>
    public static UserList Parse(string text, string file, ProblemList problems) =>
        Parse(WireText.GetBytes(text), file, problems, new ConfigMemory());

    private static UserList Parse(ReadOnlySpan<byte> bytes, string file, ProblemList problems, ConfigMemory memory)
    {
        memory.AddRebuilt(bytes.Length);
        var running = (memory.Running?.Secrets ?? Empty)._secrets;
        Dictionary<string, UserSecret> secrets = new(running.Count, StringComparer.Ordinal);
        var lineNumber = 0;
        foreach (var range in bytes.Split((byte)'\n'))
        {
            Position at = new(file, ++lineNumber);
            var line = WireText.GetString(bytes[range]).AsSpan().Trim(IniReader.Blanks);
            if (line.IsEmpty || line[0] == ';')
                continue;
            if (ParseLine(line, out var user, out var text) is { } error)
            {
                problems.ErrorIfStrict(at, error);
                continue;
            }

            // A second copy of all users might not fit next to the running ones.
            var isUnchanged =
                running.GetAlternateLookup<ReadOnlySpan<char>>().TryGetValue(user, out var name, out var secret)
                && (secret.Text ?? "") == text;
            memory.AddUser(isNew: !isUnchanged);
            Add(secrets, name ?? user, isUnchanged ? secret! : UserSecret.Parse(text), at, problems);
        }
        return new UserList(secrets);
    }

    private static void Add(
        Dictionary<string, UserSecret> secrets,
        string user,
        UserSecret secret,
        Position at,
        ProblemList problems
    )
    {
        if (secret.IsMalformedScram)
            problems.Warning(
                at,
                $"the password of user \"{user}\" is not a valid SCRAM secret ({ScramFormat}) and is treated as plain "
                    + "text"
            );
        if (!secrets.TryAdd(user, secret))
        {
            problems.Note(at, $"user \"{user}\" is already listed; the last line applies");
            secrets[user] = secret;
        }
    }

    private static string? ParseLine(ReadOnlySpan<char> line, out string user, out string text)
    {
        (user, text) = ("", "");
        if (line[0] != '"')
            return "expected \"user\" \"password\", both in double quotes; comments start with ;";
        if (!QuotedText.TryRead(ref line, out user))
            return "the user name has no closing double quote";
        var secretStart = line.IndexOf('"');
        if (secretStart < 0)
            return $"user \"{user}\" has no password: add a second field in double quotes (\"\" for none)";
        line = line[secretStart..];
        if (!QuotedText.TryRead(ref line, out text))
            return $"the password of user \"{user}\" has no closing double quote";
        if (user.Length == 0)
            return "the user name is empty";
        if (WireText.GetByteCount(user) > MaxNameLength)
            return $"the user name is longer than {MaxNameLength} bytes";
        if (WireText.GetByteCount(text) > MaxSecretLength)
            return $"the password of user \"{user}\" is longer than {MaxSecretLength} bytes";
        return null;
    }
}
