namespace Dcp.Server.Config.Hba;

/// <summary>
/// A line of a map: a name from a certificate or of the operating system, and the user that it may log in as. Either
/// may be a regular expression (<see cref="NamePattern"/>). <c>\1</c> in the user stands for the text in the first
/// parentheses of the name. Immutable.
/// </summary>
/// <param name="user">Null for all users.</param>
internal sealed class IdentPair(string systemName, NamePattern? systemPattern, string? user, NamePattern? userPattern)
{
    private const string GroupReference = @"\1";
    private const int BytesPerPair = 300;

    /// <inheritdoc cref="NamePattern.Limitation"/>
    internal string? Limitation => systemPattern?.Limitation ?? userPattern?.Limitation;

    /// <summary>Null if the line is invalid and ignored; <paramref name="error"/> then has the reason.</summary>
    internal static IdentPair? Read(string systemName, string user, bool isUserQuoted, out string error)
    {
        NamePattern? systemPattern = null,
            userPattern = null;
        error = "";
        if (NamePattern.IsPattern(systemName) && (systemPattern = NamePattern.Read(systemName, out error)) is null)
            return null;
        if (NamePattern.IsPattern(user) && (userPattern = NamePattern.Read(user, out error)) is null)
            return null;
        if (user.StartsWith('+') && !isUserQuoted)
        {
            error = $"{user}: matching by role membership is not supported";
            return null;
        }

        return new IdentPair(systemName, systemPattern, user == "all" && !isUserQuoted ? null : user, userPattern);
    }

    internal long EstimateBytes() =>
        BytesPerPair + (systemPattern?.EstimateBytes() ?? 0) + (userPattern?.EstimateBytes() ?? 0);

    /// <summary>A client with this name may log in as this user.</summary>
    internal bool Allows(string name, string requestedUser)
    {
        if (systemPattern is null)
            return name == systemName && MatchesUser(requestedUser, "");
        return systemPattern.GetFirstGroup(name) is { } capturedText && MatchesUser(requestedUser, capturedText);
    }

    private bool MatchesUser(string requestedUser, string capturedText)
    {
        if (userPattern is not null)
            return userPattern.Matches(requestedUser);
        if (user is null)
            return true;
        return requestedUser
            == (systemPattern is null ? user : user.Replace(GroupReference, capturedText, StringComparison.Ordinal));
    }
}
