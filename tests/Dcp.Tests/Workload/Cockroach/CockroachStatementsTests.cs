using System.Reflection;
using System.Security.Cryptography;
using System.Text;
using System.Text.RegularExpressions;
using Dcp.Server.Pools;
using Dcp.Server.Sql;
using Dcp.Tests.Conventions;
using Dcp.Workload.Connections;
using Dcp.Workload.Workloads.Flights;
using Dcp.Workload.Workloads.Train;

namespace Dcp.Tests.Workload.Cockroach;

/// <summary>
/// Every statement that is sent to CockroachDB is in <c>statements.sql</c>, which <c>tests/cockroach-grammar</c> checks
/// with CockroachDB's own grammar. If this test fails after a change: add the new statement to that file, run that
/// tool, and write the file's new hash into <c>sources.txt</c>.
/// </summary>
public sealed partial class CockroachStatementsTests
{
    private const string Folder = "tests/Dcp.Tests/Workload/Cockroach";
    private const Dialect Cockroach = Dialect.CockroachDb;

    /// <summary>
    /// Folders whose code sends SQL to a database. Others are left out, because console and report texts look like SQL.
    /// </summary>
    private static readonly string[] s_sqlSourceFolders =
    [
        .. (
            (string[])
                [
                    "Config/Model/Targets",
                    "Config/Settings",
                    "Targets",
                    "Notifications",
                    "Pools",
                    "Session",
                    "PoolSizing",
                    "Sql",
                    "Takeover",
                ]
        ).Select(folder => $"src/Dcp.Server/{folder}"),
        .. ((string[])["Connections", "Database", "DataGeneration", "Running", "Sampling", "Workloads"]).Select(
            folder => $"tools/Dcp.Workload/{folder}"
        ),
        "tools/Dcp.Demo",
    ];

    private static readonly HashSet<string> s_checkedStatements =
    [
        .. Repository.Read($"{Folder}/statements.sql").Split("\n----\n").Select(Normalize),
    ];

    [Fact]
    public void Workload_statements_are_listed_in_statements_sql() =>
        Repository.AssertNone(
            GetWorkloadStatements()
                .Select(Normalize)
                .Distinct()
                .Where(sql => !s_checkedStatements.Contains(sql))
                .Select(sql => $"not on the list of checked statements:\n{sql}\n----")
        );

    [Fact]
    public void Internal_statements_are_listed_in_statements_sql()
    {
        var allEffects =
            StateEffects.Settings
            | StateEffects.Prepares
            | StateEffects.Listens
            | StateEffects.TempObjects
            | StateEffects.AdvisoryLocks
            | StateEffects.HeldCursors;
        List<RestoreStep> restoreSteps = [];
        SettingsRestore.AddSteps(
            SchemaEffects.Untracked,
            ParameterValues.Empty.With("search_path", "a, b").With("role", "writer"),
            ParameterValues.Empty.With("TimeZone", "Asia/Tokyo").With("role", "reader"),
            restoreSteps
        );
        string[] sentStatements =
        [
            StateProbeSql.Build(allEffects, ["app.user"], Server.Config.Dialect.CockroachDb),
            StateProbeSql.Build(StateEffects.None, ["app.user"], Server.Config.Dialect.CockroachDb),
            .. $"{CockroachCatalogQueries.CountRelations};{CockroachCatalogQueries.SelectBuiltIns};{CockroachCatalogQueries.SelectAll}".Split(
                ';'
            ),
            .. StateProbeSql
                .WrapWithoutTimeout(
                    StateProbeSql.Build(StateEffects.Settings, [], Server.Config.Dialect.CockroachDb),
                    listsSettings: true,
                    isStandby: false
                )
                .Split(';'),
            .. restoreSteps.Select(step => step.Sql ?? SettingsRestore.SetConfigSql),
        ];
        Repository.AssertNone(
            sentStatements
                .Select(Normalize)
                .Where(sql => !s_checkedStatements.Contains(sql))
                .Select(sql => $"not on the list of checked statements:\n{sql}\n----")
        );
    }

    /// <summary>
    /// A file's hash covers all SQL in its string literals, whichever database gets it, so no new SQL goes unreviewed.
    /// </summary>
    [Fact]
    public void No_source_has_unreviewed_SQL()
    {
        var reviewedHashes = Repository
            .Read($"{Folder}/sources.txt")
            .Split('\n')
            .Where(line => line.Length > 0 && line[0] != '#')
            .Select(line => line.Split(' ', 3))
            .ToDictionary(words => words[0], words => words[1]);
        var currentHashes = Repository
            .Sources.Where(source =>
                s_sqlSourceFolders.Any(folder => source.Path.StartsWith(folder, StringComparison.Ordinal))
            )
            .Select(source => (source.Path, Sql: string.Join('\n', FindSqlLiterals(source.Text))))
            .Where(source => source.Sql.Length > 0)
            .ToDictionary(source => source.Path, source => HashSql(source.Sql));
        Repository.AssertNone([
            .. currentHashes
                .Where(file => reviewedHashes.GetValueOrDefault(file.Key) != file.Value)
                .Select(file =>
                    $"its SQL is new or another than it was; check it (tests/cockroach-grammar), then note it in {Folder}/sources.txt: {file.Key} {file.Value}"
                ),
            .. reviewedHashes.Keys.Except(currentHashes.Keys).Select(file => $"has no SQL any more: {file}"),
        ]);
    }

    private static IEnumerable<string> GetWorkloadStatements()
    {
        foreach (var variant in TrainVariant.All)
        {
            foreach (
                var sql in GetSql(new TrainStatements(variant))
                    .Concat(TrainSchema.GetCreateStatements(variant, Cockroach))
                    .Concat(TrainSchema.GetPostLoadSteps(variant, Cockroach).Select(step => step.Sql))
            )
                yield return sql;
        }

        yield return TrainSchema.CreateTypeSql;
        yield return TrainSchema.FindTypeSql;
        foreach (var autocommit in (bool[])[false, true])
        {
            foreach (var sql in GetSql(new FlightsStatements(Cockroach, autocommit)))
                yield return sql;
        }

        foreach (
            var sql in FlightsSchema
                .GetCreateStatements(Cockroach)
                .Concat(FlightsSchema.GetPostLoadSteps(Cockroach).Select(step => step.Sql))
        )
            yield return sql;
        foreach (
            var field in typeof(FlightsLoader)
                .GetFields(BindingFlags.NonPublic | BindingFlags.Static)
                .Where(field => field.IsLiteral)
        )
            yield return (string)field.GetRawConstantValue()!;
    }

    private static IEnumerable<string> GetSql(object statements) =>
        statements
            .GetType()
            .GetProperties()
            .Select(property => property.GetValue(statements))
            .OfType<Statement>()
            .Select(statement => statement.Sql);

    private static string Normalize(string sql) => SpacesRegex().Replace(sql, " ").Trim();

    private static IEnumerable<string> FindSqlLiterals(string text) =>
        LiteralRegex()
            .Matches(text)
            .Select(match => match.Groups["raw"].Success ? match.Groups["raw"].Value : match.Groups["plain"].Value)
            .Where(literal => VerbRegex().IsMatch(literal));

    private static string HashSql(string sql) =>
        Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(Normalize(sql))))[..12];

    [GeneratedRegex(@"\s+")]
    private static partial Regex SpacesRegex();

    [GeneratedRegex(
        """
            "{3}(?<raw>.*?)"{3}|"(?<plain>(?:[^"\\\n]|\\.)*)"
            """,
        RegexOptions.Singleline | RegexOptions.IgnorePatternWhitespace
    )]
    private static partial Regex LiteralRegex();

    [GeneratedRegex(
        @"^\s*(?:with\s+\w+\s+as|select|insert|update|delete|upsert|merge|create|alter|drop|grant|revoke|set|show|reset|discard|deallocate|explain|analyze|vacuum|begin|commit|rollback|comment|listen|unlisten|notify|execute|prepare|truncate|copy)\s+\S",
        RegexOptions.IgnoreCase
    )]
    private static partial Regex VerbRegex();
}
