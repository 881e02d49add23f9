namespace Dcp.SystemTests.Differential;

/// <summary>A setting that sequences change.</summary>
/// <param name="Values">The first is valid, and serves as the startup value. The others include the database's default,
/// other spellings, the empty string and invalid values.</param>
internal sealed record Setting(string Name, params string[] Values)
{
    internal static readonly Setting Tenant = new("app.tenant", "acme", "blue", "", "", "nobody", "grün", @"it's a\b")
    {
        ExistsInCockroach = true,
    };

    internal static readonly Setting Claims = new("app.claims", "sub", "", new string('x', 20_000));

    internal static readonly Setting TimeZone = new("timezone", "Asia/Tokyo", "Europe/Paris", "UTC", "utc", "Nowhere")
    {
        ExistsInCockroach = true,
    };

    internal static readonly Setting DateStyle = new("datestyle", "German", "ISO, DMY", "ISO, MDY", "ymd")
    {
        ExistsInCockroach = true,
    };

    internal static readonly Setting SearchPath = new("search_path", "a", "b", "public", "b, a", "")
    {
        ExistsInCockroach = true,
    };

    internal static readonly Setting ApplicationName = new("application_name", "shop", "it's", "")
    {
        ExistsInCockroach = true,
    };

    internal static readonly Setting Role = new("role", "clerk", "loader", "none", "none", "stranger")
    {
        ExistsInCockroach = true,
    };

    internal static readonly Setting ReadOnly = new("default_transaction_read_only", "on", "off")
    {
        ExistsInCockroach = true,
    };

    internal static readonly Setting WorkMem = new("work_mem", "1MB", "2048", "4MB", "nonsense");

    /// <summary>A setting that the login user may change until the privilege is revoked.</summary>
    internal static readonly Setting Revocable = new("log_parameter_max_length", "100", "-1");

    /// <summary>A setting that only the role <c>loader</c> may change.</summary>
    internal static readonly Setting Privileged = new("session_replication_role", "replica", "origin");

    /// <summary>A setting that a session cannot change after it has used a temporary table.</summary>
    internal static readonly Setting TempBuffers = new("temp_buffers", "16MB", "32MB");

    internal static readonly Setting SessionUser = new("session_authorization", "clerk", "loader", "postgres");

    /// <summary>A CockroachDB setting that only SET can change.</summary>
    internal static readonly Setting Tracing = new("tracing", "on", "off") { ExistsInCockroach = true };

    /// <summary>The settings that any sequence may combine.</summary>
    internal static readonly Setting[] Common =
    [
        Tenant,
        Claims,
        TimeZone,
        DateStyle,
        SearchPath,
        ApplicationName,
        Role,
        ReadOnly,
        WorkMem,
        Revocable,
        new("statement_timeout", "50s", "60000", "0") { ExistsInCockroach = true },
        new("default_transaction_isolation", "repeatable read", "read committed", "serializable"),
        new("client_encoding", "LATIN1", "UTF8", "unicode"),
        new("standard_conforming_strings", "off", "on"),
    ];

    /// <summary>The settings that have routines in the schema.</summary>
    internal static readonly Setting[] All = [.. Common, Privileged, TempBuffers];

    internal bool ExistsInCockroach { get; init; }

    /// <summary>The name as part of a routine's name.</summary>
    internal string RoutineSuffix => Name.Replace('.', '_');

    internal string ReadSql => $"current_setting('{Name}', true)";

    internal KeyValuePair<string, string> AsParameter => new(Name, Values[0]);

    internal string AsOption => $"-c {Name}={Values[0].Replace(" ", @"\ ", StringComparison.Ordinal)}";
}
