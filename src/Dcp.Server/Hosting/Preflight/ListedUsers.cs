using Dcp.Server.Config;

namespace Dcp.Server.Hosting;

/// <summary>
/// The users of auth_file, in groups with equal settings, so that thousands of them cost as much as one. Users of the
/// console count only if there are no others.
/// </summary>
internal sealed class ListedUsers
{
    private readonly Dictionary<string, string> _representativeByUser = [];

    internal ListedUsers(DcpConfig config)
    {
        string[] names = [.. config.Secrets.Names.Where(user => !config.IsConsoleUser(user))];
        if (names.Length == 0)
            names = [.. config.Secrets.Names.DefaultIfEmpty("")];
        foreach (var group in names.GroupBy(name => config.FindUser(name)?.TextAsWritten))
        {
            var representative = group.Key is null ? "" : group.First();
            Counts[representative] = group.Count();
            foreach (var name in group.Where(_ => group.Key is not null))
                _representativeByUser[name] = representative;
        }
    }

    /// <summary>The size of each group, by one of its users. Those without settings have an empty name.</summary>
    internal Dictionary<string, int> Counts { get; } = [];

    /// <summary>The name of the user's group; null if the user is not listed, or has no settings.</summary>
    internal string? FindRepresentative(string user) => _representativeByUser.GetValueOrDefault(user);
}
