using System.Globalization;

namespace Dcp.SystemTests.Isolation;

/// <summary>A snapshot of the session state that a client can see, one line per item.</summary>
internal sealed class ObservedSession
{
    /// <summary>The first query, which contains nothing that could make a pooler reset the session.</summary>
    private const string PlainSql =
        "select count(*), date '2026-02-03', 0.1::float8 + 0.2, '\\x41'::bytea, interval '1 day 2 hours' from orders";

    private const string SetByClientSuffix = " (by the client)";

    private readonly HashSet<string> _lines;

    private ObservedSession(IEnumerable<string> lines) => _lines = [.. lines];

    /// <param name="customNameCount">Number of custom settings with a fresh name so far.</param>
    public static async Task<ObservedSession> CaptureAsync(RawClient client, int customNameCount)
    {
        var plainResponse = await client.QueryAsync(PlainSql);
        Assert.False(
            plainResponse.Contains(RawClient.ConnectionEnded),
            $"A client that only wants to look is told: {string.Join(", ", plainResponse)}"
        );
        var updateResponse = await client.QueryAsync("update public.orders set id = id where id = 1");
        var sessionLines = await client.QueryAsync(BuildSessionSql(customNameCount));
        var lastval = await client.QueryAsync("select pg_catalog.lastval() > 0");
        var currval = await client.QueryAsync("select pg_catalog.currval('shop.numbers') > 0");
        return new([
            $"an ordinary query = {string.Join(", ", plainResponse)}",
            $"an ordinary update = {string.Join(", ", updateResponse)}",
            $"lastval = {string.Join(", ", lastval)}",
            $"currval = {string.Join(", ", currval)}",
            .. sessionLines.Select(line => WithoutSettingSource(line, client)),
            .. client.Parameters.Select(parameter => $"told {parameter.Key} = {parameter.Value}"),
        ]);
    }

    /// <summary>Unexpected and missing state; empty if there is no difference.</summary>
    public string Diff(ObservedSession expected) =>
        SqlSpelling.Shorten(
            string.Join(
                '\n',
                expected
                    ._lines.Except(_lines)
                    .Order(StringComparer.Ordinal)
                    .Select(line => $"    expected: {line}")
                    .Concat(
                        _lines
                            .Except(expected._lines)
                            .Order(StringComparer.Ordinal)
                            .Select(line => $"    seen:     {line}")
                    )
            )
        );

    /// <summary>
    /// Compares the session of the state's owner, ignoring the losses that <see cref="DocumentedLimits"/> allows.
    /// </summary>
    public string DiffForOwner(ObservedSession expected)
    {
        HashSet<string> lostKeys = [.. _lines.Where(DocumentedLimits.IsAllowedLoss).Select(GetKey)];
        return Without(lostKeys).Diff(expected.Without(lostKeys));
    }

    private ObservedSession Without(HashSet<string> keys) => new(_lines.Where(line => !keys.Contains(GetKey(line))));

    /// <summary>
    /// Removes the source of a reported parameter. A pooler restores those with SET, so only the value counts.
    /// </summary>
    private static string WithoutSettingSource(string line, RawClient client) =>
        line.EndsWith(SetByClientSuffix, StringComparison.Ordinal)
        && client.Parameters.ContainsKey(GetKey(line)["setting ".Length..])
            ? line[..^SetByClientSuffix.Length]
            : line;

    private static string GetKey(string line) => line.Split(" = ")[0];

    /// <summary>
    /// Ignores empty custom settings, because PostgreSQL forgets the name only when the session ends. The same holds
    /// for libraries that functions have loaded, and for the settings that these define. A value from the startup
    /// packet counts like one that was set later. A prepared statement is compared by its own text, not by that of its
    /// whole request.
    /// </summary>
    private static string BuildSessionSql(int customNameCount) =>
        string.Create(
            CultureInfo.InvariantCulture,
            $"""
            select 'setting ' || name || ' = ' || setting || case when source in ('client', 'session') then '{SetByClientSuffix}' else '' end from pg_catalog.pg_settings
                where not (name like '%.%' and source = 'default')
            union all select 'custom setting ' || name || ' = ' || pg_catalog.current_setting(name, true) from (
                select prefix || '.' || word from pg_catalog.unnest(array['hidden', 'app']) prefix, pg_catalog.unnest(array['tenant', 'user_id']) word
                union all select 'app.fresh' || i from pg_catalog.generate_series(1, {customNameCount}) i) custom(name) where pg_catalog.current_setting(name, true) <> ''
            union all select 'current user = ' || current_user
            union all select 'session user = ' || session_user
            union all select 'role = ' || pg_catalog.current_setting('role')
            union all select 'schemas = ' || pg_catalog.current_schemas(false)::text
            union all select 'advisory lock ' || pg_catalog.concat_ws(' ', classid, objid, objsubid) || ' = ' || mode from pg_catalog.pg_locks where locktype = 'advisory' and pid = pg_catalog.pg_backend_pid()
            union all select 'cursor ' || name || ' = ' || statement from pg_catalog.pg_cursors where is_holdable
            union all select 'channel ' || name || ' = listening' from pg_catalog.pg_listening_channels() name
            union all select 'prepared ' || name || ' = ' || coalesce(substring(statement from '(?i)prepare[^+]*[+][^1]*1'), statement) || parameter_types::text from pg_catalog.pg_prepared_statements where from_sql
            union all select 'temporary ' || relname || ' = ' || relkind::text from pg_catalog.pg_class where relnamespace = pg_catalog.pg_my_temp_schema()
            union all select 'temporary function ' || proname || ' = ' || prosrc from pg_catalog.pg_proc where pronamespace = pg_catalog.pg_my_temp_schema()
            """
        );
}
