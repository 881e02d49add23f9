using System.Globalization;
using Dcp.Server.Sql;
using Dcp.Wire;

namespace Dcp.Server.Pools;

/// <summary>
/// Keeps a copy of a database's catalogue up to date: asks what is new, fetches those rows, and connects them. One
/// reading at a time, on the reactor of its server. Large catalogues are connected on another thread.
/// </summary>
internal sealed class CatalogueReader
{
    /// <summary>Limit of rows that are read while a client waits for the first server, or on an event loop.</summary>
    private const int Few = 3000;

    /// <summary>Transactions can only be compared if fewer than half of all numbers lie between them.</summary>
    private const long LongestGap = 1_000_000_000;

    private SchemaRows _rows = new();

    /// <summary>The oldest transaction whose changes the rows may lack; null before the first reading.</summary>
    private long? _since;

    /// <summary>The primary that the rows are from. Another one may count its transactions differently.</summary>
    private string? _origin;
    private Catalogue? _last;

    /// <summary>Reads what has changed. Null if the server was lost, or if the reading is put off.</summary>
    /// <param name="isFirst">A client waits for the server.</param>
    internal async Task<Catalogue?> ReadAsync(ServerConnection server, Declarations declarations, bool isFirst)
    {
        if (server.IsCockroach)
            return Keep(new Catalogue(null, null, declarations, IsTrusted: true));

        var news = await AskAsync(server, SchemaQuestion.News(_since));
        if (news.Error is not null || news.Rows is not [[_, { } oldest, var origin, var version], .. var counts])
            return Refused(server, news.Error, declarations);

        var now = long.Parse(oldest, CultureInfo.InvariantCulture);
        if (now < _since && server.Pool.Database.Main is not null)
            return _last is null ? null : Keep(_last);

        var isOther =
            now < _since
            || now - _since > LongestGap
            || (origin is not null && _origin is not null && origin != _origin);
        var parts = SchemaQuestion.Parts.Select(part => Count(part, counts)).ToArray();
        if (isFirst && parts.Sum(part => part.All) > Few)
            return null;

        if (isOther)
            (_rows, _since) = (new SchemaRows(), null);

        version = $"{server.WelcomeValue("server_version")} {version}";
        var builtIns = BuiltIns.Of(version);
        if (builtIns is null && await AskAsync(server, SchemaQuestion.BuiltIns) is var own)
        {
            if (own.Error is not null)
                return Refused(server, own.Error, declarations);

            builtIns = BuiltIns.Add(version, own.Rows);
        }

        var (hasChanged, error) = await UpdateAsync(server, parts);
        if (error is not null)
            return Refused(server, error, declarations);

        (_since, _origin) = (now, origin ?? _origin);
        if (!hasChanged && !isOther && _last is { Graph: not null } && _last.Declarations == declarations)
            return Keep(_last);

        var graph = await ComputeAsync(_rows.Count, () => new SchemaGraph(_rows, builtIns!, declarations));
        return Keep(new Catalogue(graph, builtIns, declarations, IsTrusted: false));
    }

    /// <summary>
    /// The major version in server_version: <c>14.23 (Debian ...)</c>, <c>19beta2</c>, <c>20devel</c>.
    /// </summary>
    internal static int MajorVersion(string text)
    {
        var end = text.AsSpan().IndexOfAnyExceptInRange('0', '9');
        return int.TryParse(end < 0 ? text : text.AsSpan(0, end), out var version) ? version : 0;
    }

    private static Task<ServerAnswer> AskAsync(ServerConnection server, string sql) =>
        ServerQuery.AskAsync(
            server,
            server.InRecovery == true ? $"SET TRANSACTION {StateQuestion.OnStandby};{sql}" : sql,
            limit: server.HasServed ? TimeSpan.Zero : null
        );

    private static Task<T> ComputeAsync<T>(int rows, Func<T> work) =>
        rows <= Few ? Task.FromResult(work()) : Task.Run(work);

    private static Task<bool> ComputeAsync(int rows, Action work) => ComputeAsync(rows, () =>
        {
            work();
            return true;
        });

    private static (SchemaQuestion.Part Part, int All, int Changed) Count(
        SchemaQuestion.Part part,
        List<string?[]> counts
    ) =>
        counts.Find(row => row is [[var kind], ..] && kind == part.Kind) is [_, { } all, { } changed]
            ? (part, int.Parse(all, CultureInfo.InvariantCulture), int.Parse(changed, CultureInfo.InvariantCulture))
            : (part, 0, 0);

    /// <summary>Fetches the changed rows, and drops those that are gone.</summary>
    private async Task<(bool HasChanged, ErrorFields? Error)> UpdateAsync(
        ServerConnection server,
        (SchemaQuestion.Part Part, int All, int Changed)[] parts
    )
    {
        SchemaQuestion.Part[] changed =
        [
            .. from one in parts where (_since is null ? one.All : one.Changed) > 0 select one.Part,
        ];
        if (changed.Length > 0)
        {
            var hasSqlBodies = MajorVersion(server.WelcomeValue("server_version") ?? "") >= 14;
            var answer = await AskAsync(server, SchemaQuestion.Rows(changed, _since, hasSqlBodies));
            if (answer.Error is not null)
                return (false, answer.Error);

            await ComputeAsync(answer.Rows.Count + (answer.Bytes >> 8), () => _rows.Add(answer.Rows));
        }

        SchemaQuestion.Part[] shrunk =
        [
            .. from one in parts where HasShrunk(one.Part, one.All, one.Changed) select one.Part,
        ];
        if (shrunk.Length == 0)
            return (changed.Length > 0, null);

        var ids = await AskAsync(server, SchemaQuestion.Ids(shrunk));
        if (ids.Error is null)
            await ComputeAsync(_rows.Count, () => _rows.Retain(shrunk, ids.Rows));

        return (true, ids.Error);
    }

    /// <summary>
    /// Rows of this part are gone. While a large part changes, that is put off: its new rows were counted before they
    /// were fetched, and a row too many only adds doubt.
    /// </summary>
    private bool HasShrunk(SchemaQuestion.Part part, int all, int changed) =>
        _rows.CountOf(part.Kind) - all > (changed > 0 && all > Few ? Few : 0);

    /// <summary>If the catalogue may not be read, any name may have any effect. A lost server says nothing.</summary>
    private Catalogue? Refused(ServerConnection server, ErrorFields? error, Declarations declarations)
    {
        if (!server.IsUsable || error?.SqlState == SqlState.QueryCanceled)
            return null;

        if (_last is null or { Graph: not null })
            server.Pool.Set.Log.CatalogueUnknown(server.LogName, error?.Message ?? "unexpected answer");

        return Keep(new Catalogue(null, null, declarations, IsTrusted: false));
    }

    private Catalogue Keep(Catalogue read)
    {
        var isNew = read != _last;
        _last = read;
        return read with { IsNew = isNew };
    }
}

/// <summary>The result of a reading.</summary>
/// <param name="Graph">Null if there is no catalogue to go by.</param>
/// <param name="IsTrusted">Without a catalogue, no name has an effect. Otherwise every statement is in doubt.</param>
internal sealed record Catalogue(SchemaGraph? Graph, BuiltIns? BuiltIns, Declarations Declarations, bool IsTrusted)
{
    /// <summary>The result differs from the one before.</summary>
    internal bool IsNew { get; init; }

    /// <param name="absent">Names that clients have called before this reading, and that may be no functions.</param>
    internal KnownNames NamesWith(IReadOnlySet<ulong> absent, CustomNames custom) =>
        Graph is not null ? new KnownNames(Graph, BuiltIns!, absent, Declarations.RoutesReads, custom)
        : IsTrusted ? KnownNames.Trusting(custom, Declarations.RoutesReads)
        : KnownNames.Unread(custom);
}
