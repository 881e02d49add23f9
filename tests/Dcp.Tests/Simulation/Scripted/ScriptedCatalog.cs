using Dcp.Server.Pools;
using Dcp.Server.Sql;
using Dcp.Server.Targets;

namespace Dcp.Tests.Simulation.Scripted;

/// <param name="Rows">Those before any error.</param>
internal sealed record CatalogAnswer(string?[][] Rows, string? SqlState, TimeSpan Duration);

/// <summary>Answers dcp's queries for the catalog, and the parts of a <see cref="PartedQuery"/>.</summary>
internal sealed class ScriptedCatalog(ScriptedDatabase database)
{
    internal static string RemoveSetup(string sql) => sql.Replace(PartedQuery.SetupSql, "", StringComparison.Ordinal);

    /// <summary>Null if the text is another one.</summary>
    internal CatalogAnswer? Answer(string sql)
    {
        var parts = sql.Split(';').Where(part => !part.StartsWith("SET ", StringComparison.Ordinal)).ToArray();
        if (
            sql.Contains(PartedQuery.SetupSql, StringComparison.Ordinal) && parts.All(part => FindRow(part) is not null)
        )
            return AnswerParts(parts, readsCatalog: sql.Contains(ScriptedSchema.OriginText, StringComparison.Ordinal));
        if (database.Schema.GetRows(RemoveSetup(sql)) is not { } rows)
            return null;

        var error = FindError(sql);
        return new(error is null ? [.. rows] : [], error, database.Schema.LoadDuration);
    }

    private CatalogAnswer AnswerParts(string[] parts, bool readsCatalog)
    {
        if (readsCatalog)
            database.Schema.OriginQueryCount++;

        string? error = null;
        var answered = parts.TakeWhile(part => (error = FindError(part) ?? database.GetError?.Invoke(part)) is null);
        return new(
            [.. answered.Select(part => FindRow(part)!)],
            error,
            readsCatalog ? database.Schema.LoadDuration : default
        );
    }

    private string? FindError(string sql) => database.Schema.FailingTexts.Any(sql.Contains) ? "XX000" : null;

    private string?[]? FindRow(string sql)
    {
        var schema = database.Schema;
        Dictionary<string, string> defaults = new(database.Defaults);
        foreach (var (name, value) in database.ExtraParameters)
            defaults[name] = value;

        var isStandby = schema.IsStandby?.ToString().ToLowerInvariant()
            ?? defaults.GetValueOrDefault(TargetRole.HotStandbyParameter, "off");
        var timeline = schema.Timeline > 0 ? $"{schema.Timeline:X8}" : null;
        var lsn = $"0/{schema.Lsn:X}";
        return sql == HostQuery.Role.Sql
                ? [isStandby, defaults.GetValueOrDefault(TargetRole.DefaultReadOnlyParameter, "off")]
            : sql == HostQuery.PrimaryTimeline.Sql ? [timeline, lsn]
            : sql == HostQuery.StandbyTimeline.Sql ? [timeline]
            : sql == HostQuery.Replay.Sql ? [lsn, schema.HasStreamed ? lsn : null]
            : sql == ChangeCounters.SqlWithProof ? ScriptedCounters.GetLoginRow(schema)
            : sql == CompiledCodeAge.Part.Sql ? [schema.HasCompiledCode ? "f" : "t"]
            : sql == HostQuery.StartTime.Sql ? [$"{schema.StartTime}"]
            : sql == HostQuery.SystemId.Sql ? [$"{schema.SystemId}"]
            : sql == HostQuery.Database.Sql ? [$"{schema.DatabaseId}"]
            : sql == HostQuery.ReadOnlySource.Sql ? [schema.ReadOnlySource]
            : sql == HostQuery.ReadOnlyDatabase.Sql ? [null]
            : sql == $"SELECT {CatalogQueries.SnapshotColumn}" ? [schema.Snapshot]
            : sql.Contains(ScriptedSchema.OriginText, StringComparison.Ordinal)
                ? [schema.LoginDefaults, schema.IsRoleLocked ? "f" : "t", null, "t", "t"]
            : sql.Contains("pg_conf_load_time", StringComparison.Ordinal) ? ["1"]
            : sql.EndsWith("current_setting('search_path')", StringComparison.Ordinal) ? ["public"]
            : null;
    }
}
