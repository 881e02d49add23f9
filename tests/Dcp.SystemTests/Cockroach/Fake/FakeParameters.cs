namespace Dcp.SystemTests.Cockroach.Fake;

/// <summary>Parameters that a node reports with other values than PostgreSQL.</summary>
internal static class FakeParameters
{
    private const string ServerVersionName = "server_version";

    private static readonly string[] s_newInPostgres18 =
    [
        "in_hot_standby",
        "default_transaction_read_only",
        "search_path",
        "scram_iterations",
    ];

    /// <summary>Parameters whose changes every version reports (exec_util.go, bufferableParamStatusUpdates).</summary>
    private static readonly string[] s_reportedOnChange =
    [
        "application_name",
        "DateStyle",
        "IntervalStyle",
        "is_superuser",
        "TimeZone",
    ];

    internal static string GetPostgresVersion(FakeVersion version) => version.IsLikePostgres18 ? "18.0.0" : "13.0.0";

    internal static string GetVersionText(FakeVersion version) =>
        $"CockroachDB CCL {version.Tag} (a stand-in in front of PostgreSQL)";

    internal static ReadOnlyMemory<byte> RewriteAtLogin(ReadOnlyMemory<byte> message, FakeVersion version)
    {
        var name = FakeMessages.ReadText(message.Span, 5);
        if (name == ServerVersionName)
            return FakeMessages.Create('S', ServerVersionName, GetPostgresVersion(version));
        return Array.IndexOf(s_newInPostgres18, name) >= 0 && !version.IsLikePostgres18 ? default : message;
    }

    internal static bool IsReportedOnChange(string name) => Array.IndexOf(s_reportedOnChange, name) >= 0;

    /// <summary>Creates the login reports that PostgreSQL before 18 does not send.</summary>
    internal static byte[] CreateExtraReports(FakeVersion version)
    {
        var report = FakeMessages.Create('S', "crdb_version", GetVersionText(version));
        return version.IsLikePostgres18
            ? [.. report, .. FakeMessages.Create('S', "search_path", "\"$user\", public")]
            : report;
    }
}
