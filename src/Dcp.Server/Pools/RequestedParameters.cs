namespace Dcp.Server.Pools;

/// <summary>The startup parameters of a client other than user and database, and the resulting session.</summary>
/// <param name="Requested">Names and values as the client sent them.</param>
/// <param name="Overrides">The settings after the login in the database's spelling, to which RESET returns.</param>
/// <param name="Defaults">The defaults of the settings that servers report.</param>
/// <param name="ConnectQuery">The overrides that come from connect_query.</param>
internal sealed record RequestedParameters(
    IReadOnlyList<KeyValuePair<string, string>> Requested,
    ParameterValues Overrides,
    ParameterValues Defaults,
    ConnectQueryResult ConnectQuery
)
{
    /// <summary>The values that the client is told.</summary>
    internal ParameterValues Reported { get; } =
        Overrides
            .Names.Where(name => Defaults[name] is not null)
            .Aggregate(Defaults, (values, name) => values.With(name, Overrides[name]!));

    internal bool Matches(IReadOnlyList<KeyValuePair<string, string>> requested)
    {
        if (Requested.Count != requested.Count)
            return false;
        for (var i = 0; i < Requested.Count; i++)
        {
            if (Requested[i].Key != requested[i].Key || Requested[i].Value != requested[i].Value)
                return false;
        }

        return true;
    }
}
