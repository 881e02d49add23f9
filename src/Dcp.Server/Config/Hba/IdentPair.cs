namespace Dcp.Server.Config.Hba;

/// <summary>
/// A line of a map: a name from a certificate or of the operating system, and the user that it may log in as. Either
/// may be a regular expression (<see cref="NamePattern"/>). <c>\1</c> in the user stands for the text in the first
/// parentheses of the name. Immutable.
/// </summary>
/// <param name="user">Null for all users.</param>
internal sealed class IdentPair(string system, NamePattern? systems, string? user, NamePattern? users)
{
    private const string Group = @"\1";

    /// <summary>Null if the line is invalid and ignored; <paramref name="wrong"/> then has the reason.</summary>
    internal static IdentPair? Read(string system, string user, bool quoted, out string wrong)
    {
        NamePattern? systems = null,
            users = null;
        wrong = "";
        if (NamePattern.Is(system) && (systems = NamePattern.Read(system, out wrong)) is null)
            return null;
        if (NamePattern.Is(user) && (users = NamePattern.Read(user, out wrong)) is null)
            return null;
        if (user.StartsWith('+') && !quoted)
        {
            wrong = $"{user}: matching by role membership is not supported";
            return null;
        }

        return new IdentPair(system, systems, user == "all" && !quoted ? null : user, users);
    }

    /// <summary>A client with this name may log in as this user.</summary>
    internal bool Allows(string name, string asked)
    {
        if (systems is null)
            return name == system && Takes(asked, "");
        return systems.FirstGroupOf(name) is { } group && Takes(asked, group);
    }

    private bool Takes(string asked, string group)
    {
        if (users is not null)
            return users.Fits(asked);
        if (user is null)
            return true;
        return asked == (systems is null ? user : user.Replace(Group, group, StringComparison.Ordinal));
    }
}
