namespace Dcp.Server.Pools;

/// <summary>The changes that dcp has seen on one host of a database, and the table of their consequences.</summary>
/// <param name="CodeVersion">The <see cref="SchemaCache.ChangeCount"/>.</param>
/// <param name="NamesVersion">The version since which functions and relations have had their names.</param>
internal readonly record struct DatabaseStamp(int CodeVersion, int NamesVersion)
{
    /// <summary>The time at which a check has last found a retyped column or a gained effect (timestamp).</summary>
    internal long ChangedAt { get; init; } = long.MinValue;

    /// <summary>The checksum of the host's columns; null if it is unknown.</summary>
    internal string? Columns { get; init; }

    /// <summary>The values of <see cref="ServerOrigin.Defaults"/> that an ALTER has replaced.</summary>
    internal IReadOnlySet<string?>? OldDefaults { get; init; }

    internal Verdict Judge(ServerStamp server) =>
        server switch
        {
            // No statement makes PL/pgSQL forget a type, or a session take new defaults. Nor does a reset remove all
            // state that a function may have left before dcp knew of its effect.
            _ when server.StartedAt < ChangedAt => Verdict.Replace,
            { Origin: { } origin } when OldDefaults?.Contains(origin.Defaults) == true => Verdict.Replace,

            // The columns have changed between the last check of another process and the first of this one.
            { Origin.InheritedColumns: { } inherited } when inherited != (Columns ?? inherited) => Verdict.Replace,

            // PostgreSQL keeps a plan although a new function or table would now be found first.
            _ when server.CodeVersion < NamesVersion => Verdict.ResetWithPlans,

            // Earlier clients may have run changed code whose settings dcp did not know of.
            _ when server.CodeVersion != CodeVersion => Verdict.Reset,
            _ => Verdict.Reuse,
        };
}

/// <summary>The state of its database that a server reflects.</summary>
/// <param name="CodeVersion">The <see cref="DatabaseStamp.CodeVersion"/> at the beginning of its last lease.</param>
/// <param name="StartedAt">The time of its creation (timestamp).</param>
internal readonly record struct ServerStamp(int CodeVersion, long StartedAt = 0, ServerOrigin? Origin = null);

/// <summary>The step that a server needs before its next client.</summary>
internal enum Verdict
{
    Reuse,

    /// <summary>Its settings and its role are reset.</summary>
    Reset,

    ResetWithPlans,

    /// <summary>It is closed, once a trial login has shown that another can take its place.</summary>
    Replace,
}
