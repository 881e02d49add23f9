namespace Dcp.SystemTests.Cockroach.StandIn;

/// <summary>Parameters that a node reports with other values than PostgreSQL.</summary>
internal static class StandInParameters
{
    private const string Name = "server_version";

    private static readonly string[] s_new =
    [
        "in_hot_standby",
        "default_transaction_read_only",
        "search_path",
        "scram_iterations",
    ];

    /// <summary>Of whose changes it tells, in every version (exec_util.go, bufferableParamStatusUpdates).</summary>
    private static readonly string[] s_told =
    [
        "application_name",
        "DateStyle",
        "IntervalStyle",
        "is_superuser",
        "TimeZone",
    ];

    internal static string PostgresVersion(StandInVersion version) => version.IsLikePostgres18 ? "18.0.0" : "13.0.0";

    internal static string NameOf(StandInVersion version) =>
        $"CockroachDB CCL {version.Tag} (a stand-in in front of PostgreSQL)";

    internal static ReadOnlyMemory<byte> AtLogin(ReadOnlyMemory<byte> message, StandInVersion version)
    {
        var name = StandInMessages.Text(message.Span, 5);
        if (name == Name)
            return StandInMessages.Make('S', Name, PostgresVersion(version));
        return Array.IndexOf(s_new, name) >= 0 && !version.IsLikePostgres18 ? default : message;
    }

    internal static bool IsTold(string name) => Array.IndexOf(s_told, name) >= 0;

    /// <summary>Reported at the login, though PostgreSQL in front of 18 does not.</summary>
    internal static byte[] Own(StandInVersion version)
    {
        var said = StandInMessages.Make('S', "crdb_version", NameOf(version));
        return version.IsLikePostgres18
            ? [.. said, .. StandInMessages.Make('S', "search_path", "\"$user\", public")]
            : said;
    }
}
