using System.Text.RegularExpressions;

namespace Dcp.SystemTests.Cockroach.Fake;

/// <summary>Makes PostgreSQL's catalog and built-in functions answer as CockroachDB's do.</summary>
internal static partial class FakeCatalog
{
    private const string DefaultsSql = "pg_get_expr(adbin,adrelid) FROM pg_attrdef";

    private const string DefaultsWithIdentitiesSql =
        $"text FROM (SELECT adrelid,{DefaultsSql} UNION ALL "
        + "SELECT refobjid,format('nextval(%L::regclass)',seqrelid::regclass) "
        + "FROM pg_sequence JOIN pg_depend ON objid=seqrelid AND deptype='i') AS d(adrelid,text)";

    /// <summary>
    /// CockroachDB keeps argument defaults as texts, declares version() volatile, and leaves relispartition NULL. Its
    /// session-level advisory locks succeed without locking (issue 169981). Old versions have empty tables.
    /// </summary>
    internal static string Rewrite(FakeVersion version, string sql)
    {
        Replace("proargdefaults::text", "pg_get_expr(proargdefaults,0)");
        Replace("provolatile::text", "CASE proname WHEN 'version' THEN 'v' ELSE provolatile::text END");
        if (!version.ListsIdentityDependencies)
            Replace("FROM pg_depend WHERE", "FROM pg_depend WHERE deptype<>'i' AND");
        if (version.ListsIdentityDefaults)
            Replace(DefaultsSql, DefaultsWithIdentitiesSql);

        sql = AdvisoryLockRegex().Replace(PartitionColumnRegex().Replace(sql, "NULL::bool"), "true");
        return EmptyTableRegex()
            .Replace(sql, match =>
                match.Groups["name"].Value == "pg_trigger" && version.ListsTriggers
                    ? match.Value
                    : $"(SELECT * FROM {match.Value} WHERE false) AS {match.Groups["name"].Value}"
            );

        void Replace(string text, string replacement) => sql = sql.Replace(text, replacement, StringComparison.Ordinal);
    }

    [GeneratedRegex(@"(?<=from\s+)(?:pg_catalog\.)?(?<name>pg_trigger|pg_locks)\b", RegexOptions.IgnoreCase)]
    private static partial Regex EmptyTableRegex();

    [GeneratedRegex(@"\b(?:\w+\.)?relispartition\b")]
    private static partial Regex PartitionColumnRegex();

    [GeneratedRegex(@"(?<=^select )pg_(?:try_advisory_lock|advisory_unlock)\(\d+\)", RegexOptions.IgnoreCase)]
    private static partial Regex AdvisoryLockRegex();
}
