using Dcp.Server.Config;
using Dcp.Server.Sql;

namespace Dcp.Server.Pools;

/// <summary>The settings that a server has after its login, and the connect_query that has run there.</summary>
/// <param name="QueryHash">Stands for the query's text, also in other processes; 0 without a query.</param>
internal sealed record ConnectQueryResult(long QueryHash, ParameterValues Settings)
{
    internal static ConnectQueryResult None { get; } = new(0, ParameterValues.Empty);

    /// <summary>The query has failed, or the settings could not be read.</summary>
    internal bool IsIncomplete { get; init; }

    /// <summary>New clients are to get this result instead of that of an earlier server.</summary>
    internal bool Replaces(ConnectQueryResult earlier) =>
        QueryHash != earlier.QueryHash
        || (IsIncomplete == earlier.IsIncomplete ? !Settings.Matches(earlier.Settings) : earlier.IsIncomplete);

    internal static long GetQueryHash(DatabaseConfig entry) =>
        entry.ConnectQuery is { Length: > 0 } query ? (long)TextHash.From(query).Low : 0;

    /// <summary>The part that a client with these startup parameters gets, because those take precedence.</summary>
    internal ConnectQueryResult Except(IReadOnlyList<KeyValuePair<string, string>> startupParameters)
    {
        var settings = Settings;
        foreach (var (name, _) in startupParameters)
            settings = settings.Without(name);
        return settings.Count == Settings.Count ? this : this with { Settings = settings };
    }
}
