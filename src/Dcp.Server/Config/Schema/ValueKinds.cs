namespace Dcp.Server.Config.Schema;

/// <summary>The kinds of values in the tables of settings and keys.</summary>
internal static class ValueKinds
{
    public static readonly BooleanKind Boolean = new();
    public static readonly IntegerKind Count = new(0, int.MaxValue);
    public static readonly AutoIntegerKind PoolSize = new(Count);
    public static readonly IntegerKind Retries = new(0, 100);
    public static readonly IntegerKind AutoSizeBound = new(1, int.MaxValue);
    public static readonly IntegerKind Port = new(1, 65_535);

    /// <summary>Seconds with fractions, the kind of nearly all timeouts.</summary>
    public static readonly DurationKind Seconds = new(TimeSpan.FromSeconds(1), mustBeWhole: false);
    public static readonly DurationKind WholeSeconds = new(TimeSpan.FromSeconds(1), mustBeWhole: true);
    public static readonly DurationKind Milliseconds = new(TimeSpan.FromMilliseconds(1), mustBeWhole: true);

    /// <summary>The timeout or interval of a health check.</summary>
    public static readonly DurationKind CheckDuration = new(
        TimeSpan.FromMilliseconds(1),
        mustBeWhole: true,
        min: TimeSpan.FromMilliseconds(1)
    );

    /// <summary>A timeout or an interval for requests to another service.</summary>
    public static readonly DurationKind Period = new(
        TimeSpan.FromSeconds(1),
        mustBeWhole: false,
        min: TimeSpan.FromMilliseconds(100)
    );

    public static readonly TextKind Text = new("any text");
    public static readonly TextKind SharedFile = new("a file name") { FileRole = FileRole.Shared };
    public static readonly TextKind TlsFile = new("a file name") { FileRole = FileRole.Tls };
    public static readonly TextKind CredentialFile = new("a file name") { FileRole = FileRole.Credential };
    public static readonly TextKind UnreadFile = new("a file name") { FileRole = FileRole.Unread };
    public static readonly TextKind Query = new("an SQL query");
    public static readonly ParsedKind<NameList> Names = new("a comma-separated list of names", text => new(text));
    public static readonly ParsedKind<IReadOnlyList<BindAddress>> Binds = new(
        $"a comma-separated list of {BindAddress.AllowedForms}",
        BindAddress.ParseList
    );
    public static readonly ParsedKind<CheckMethod> Check = new(
        "tcp, pgsql, query, http://:port/path, https://:port/path, tcp://:port, pgsql://:port, query://:port, or off",
        CheckMethod.Parse
    );

    public static readonly ChoiceKind<DefaultsChoice> Defaults = new(
        ("dcp", DefaultsChoice.Dcp),
        ("pgbouncer", DefaultsChoice.PgBouncer)
    );

    public static readonly ChoiceKind<PoolMode> PoolMode = new(
        ("session", Config.PoolMode.Session),
        ("transaction", Config.PoolMode.Transaction),
        ("statement", Config.PoolMode.Statement)
    );

    public static readonly ChoiceKind<QualityOfService> QualityOfService = new(
        ("background", Config.QualityOfService.Background),
        ("regular", Config.QualityOfService.Regular),
        ("critical", Config.QualityOfService.Critical)
    );

    public static readonly ChoiceKind<SessionStateMode> TransactionState = new(
        ("follow", Config.SessionStateMode.Follow),
        ("pin", Config.SessionStateMode.Pin),
        ("refuse", Config.SessionStateMode.Refuse),
        ("ignore", Config.SessionStateMode.Ignore)
    );

    public static readonly ChoiceKind<SequenceTracking> TrackSequences = new(
        ("auto", SequenceTracking.Auto),
        ("always", SequenceTracking.Always),
        ("off", SequenceTracking.Off)
    );

    public static readonly ChoiceKind<AuthType> AuthType = new(
        ("any", Config.AuthType.Any),
        ("trust", Config.AuthType.Trust),
        ("plain", Config.AuthType.Plain),
        ("md5", Config.AuthType.Md5),
        ("cert", Config.AuthType.Cert),
        ("hba", Config.AuthType.Hba),
        ("ldap", Config.AuthType.Ldap),
        ("pam", Config.AuthType.Pam),
        ("passthrough", Config.AuthType.Passthrough),
        ("scram-sha-256", Config.AuthType.ScramSha256)
    );

    public static readonly ChoiceKind<SslMode> SslMode = new(
        ("disable", Config.SslMode.Disable),
        ("allow", Config.SslMode.Allow),
        ("prefer", Config.SslMode.Prefer),
        ("require", Config.SslMode.Require),
        ("verify-ca", Config.SslMode.VerifyCa),
        ("verify-full", Config.SslMode.VerifyFull)
    );

    public static readonly ChoiceKind<SslNegotiation> SslNegotiation = new(
        ("postgres", Config.SslNegotiation.Postgres),
        ("direct", Config.SslNegotiation.Direct)
    );

    public static readonly ChoiceKind<TlsRecordsMode> TlsRecords = new(
        ("auto", TlsRecordsMode.Auto),
        ("dcp", TlsRecordsMode.Dcp),
        ("openssl", TlsRecordsMode.OpenSsl)
    );

    public static readonly BalanceValueKind Balance = new(
        BalanceKind.RoundRobin,
        BalanceKind.LeastConn,
        BalanceKind.First,
        BalanceKind.Source,
        BalanceKind.Random
    );

    public static readonly BalanceValueKind LoadBalanceHosts = new(
        BalanceKind.Disable,
        BalanceKind.RoundRobin,
        BalanceKind.LeastConn,
        BalanceKind.First,
        BalanceKind.Random
    );

    public static readonly ChoiceKind<SessionAttrs> SessionAttrs = new(
        ("any", Config.SessionAttrs.Any),
        ("read-write", Config.SessionAttrs.ReadWrite),
        ("read-only", Config.SessionAttrs.ReadOnly),
        ("primary", Config.SessionAttrs.Primary),
        ("standby", Config.SessionAttrs.Standby),
        ("prefer-standby", Config.SessionAttrs.PreferStandby)
    );

    public static readonly ChoiceKind<Flavor> Flavor = new(
        ("auto", Config.Flavor.Auto),
        ("postgresql", Config.Flavor.PostgreSql),
        ("cockroachdb", Config.Flavor.CockroachDb)
    );

    public static readonly ChoiceKind<LimitScope> LimitScope = new(
        ("node", Config.LimitScope.Node),
        ("cluster", Config.LimitScope.Cluster)
    );

    public static readonly ChoiceKind<ConsoleColumns> ConsoleColumns = new(
        ("auto", Config.ConsoleColumns.Auto),
        ("pgbouncer", Config.ConsoleColumns.PgBouncer),
        ("dcp", Config.ConsoleColumns.Dcp)
    );

    public static readonly ChoiceKind<LogFormat> LogFormat = new(
        ("text", Config.LogFormat.Text),
        ("json", Config.LogFormat.Json)
    );

    public static readonly ChoiceKind<TransportChoice> Transport = new(
        ("auto", TransportChoice.Auto),
        ("io_uring", TransportChoice.IoUring),
        ("sockets", TransportChoice.Sockets)
    );
}
