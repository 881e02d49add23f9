namespace Dcp.Server.Config;

/// <summary>A file that exists once for each user: <c>%u</c> in its name stands for the user.</summary>
internal static class UserFile
{
    /// <summary>The characters that a user's name may have to be part of a file's name.</summary>
    internal const string UserNameRule = "up to 63 ASCII letters, digits, _, - and ., with no leading - or .";

    private const string Placeholder = "%u";

    /// <summary>The longest name of a user in PostgreSQL and CockroachDB.</summary>
    private const int MaxUserLength = 63;

    internal static bool IsPerUser(string file) => file.Contains(Placeholder, StringComparison.Ordinal);

    /// <summary>
    /// The user's file. Null if the user's name could have a special meaning for the file system: accepted names
    /// contain no separator, and are not those of a directory.
    /// </summary>
    internal static string? Resolve(string file, string user) =>
        IsSafeUserName(user) ? file.Replace(Placeholder, user, StringComparison.Ordinal) : null;

    private static bool IsSafeUserName(string user) =>
        user.Length is > 0 and <= MaxUserLength
        && user[0] is not ('-' or '.')
        && user.All(c => char.IsAsciiLetterOrDigit(c) || c is '_' or '-' or '.');
}
