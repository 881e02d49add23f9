using Dcp.Server.Config.Schema;

namespace Dcp.Server.Config;

public sealed partial record PoolerSettings
{
    public NameList ListenAddr { get; init; } = NameList.Empty;
    public int ListenPort { get; init; }
    public int ListenBacklog { get; init; }

    /// <summary><c>@name</c> for an abstract socket, empty for none.</summary>
    public string UnixSocketDir { get; init; } = "";

    public int UnixSocketMode { get; init; }
    public string UnixSocketGroup { get; init; } = "";
    public bool SoReusePort { get; init; }
    public int PeerId { get; init; }
    public string LogFile { get; init; } = "";
    public LogFormat LogFormat { get; init; }
    public bool LogAsync { get; init; }
    public ConsoleColumns ConsoleColumns { get; init; }
    public bool ObserveTraffic { get; init; }
    public string PidFile { get; init; } = "";
    public string? User { get; init; }
    public string JobName { get; init; } = "";

    /// <summary>The loader sets it to the file that was read.</summary>
    public string? ConfFile { get; init; }

    public string ResolvConf { get; init; } = "";
    public bool Syslog { get; init; }
    public string SyslogIdent { get; init; } = "";

    /// <summary>One of <see cref="SyslogFacilities"/>; any other word stands for daemon.</summary>
    public string SyslogFacility { get; init; } = "";

    public int Verbose { get; init; }
    public bool Strict { get; init; }

    /// <summary>With <see cref="Auto"/>, dcp chooses by the number of cores.</summary>
    public int ReactorCount { get; init; }

    public TransportChoice Transport { get; init; }

    public static IReadOnlyList<string> SyslogFacilities { get; } =
    [
        "auth",
        "authpriv",
        "daemon",
        "user",
        "local0",
        "local1",
        "local2",
        "local3",
        "local4",
        "local5",
        "local6",
        "local7",
    ];
}

/// <summary>The format of the log.</summary>
public enum LogFormat
{
    /// <summary>PgBouncer's format.</summary>
    Text,

    /// <summary>One JSON object per line.</summary>
    Json,
}

/// <summary>The columns in the console's older commands.</summary>
public enum ConsoleColumns
{
    /// <summary>PgBouncer's if the program is called <c>pgbouncer</c>, otherwise dcp's.</summary>
    Auto,

    /// <summary>Exactly those of the newest PgBouncer.</summary>
    PgBouncer,

    /// <summary>PgBouncer's, followed by some of dcp's.</summary>
    Dcp,
}

/// <summary>The transport for connections. <see cref="Auto"/> depends on the kernel's features.</summary>
public enum TransportChoice
{
    Auto,
    IoUring,
    Sockets,
}

/// <summary>Settings for listening and for the process as a whole.</summary>
internal static class ProcessSettings
{
    public static IEnumerable<Setting> All { get; } =
    [
        new TypedSetting<NameList>(
            "listen_addr =",
            new ParsedKind<NameList>("a comma-separated list of addresses or host names, or *", text => new(text)),
            s => s.ListenAddr,
            (s, v) => s with { ListenAddr = v },
            "TCP addresses to listen on; `*` means all. If empty, dcp listens only on its Unix socket."
        ).RequireRestart(),
        new TypedSetting<int>(
            "listen_port = 6432",
            ValueKinds.Port,
            s => s.ListenPort,
            (s, v) => s with { ListenPort = v },
            "TCP port, also used in the Unix socket's name."
        ).RequireRestart(),
        new TypedSetting<int>(
            "listen_backlog = 128",
            new IntegerKind(0, 65_535),
            s => s.ListenBacklog,
            (s, v) => s with { ListenBacklog = v },
            "Length of the kernel's accept queue."
        ).RequireRestart(),
        new TypedSetting<string?>(
            "unix_socket_dir = /tmp",
            new TextKind("a directory, @name for an abstract socket, or empty for none"),
            s => s.UnixSocketDir,
            (s, v) => s with { UnixSocketDir = v ?? "" },
            "Unix socket directory, for clients and for entries without `host`. `@name` is an abstract socket. An "
                + "empty value disables the socket."
        ).RequireRestart(),
        new TypedSetting<int>(
            "unix_socket_mode = 0777",
            new IntegerKind(0, 0b111_111_111, "0000 to 0777, octal with a leading 0"),
            s => s.UnixSocketMode,
            (s, v) => s with { UnixSocketMode = v },
            "Permissions of the Unix socket."
        ).RequireRestart(),
        new TypedSetting<string?>(
            "unix_socket_group =",
            new TextKind("a group name"),
            s => s.UnixSocketGroup,
            (s, v) => s with { UnixSocketGroup = v ?? "" },
            "Group that owns the Unix socket."
        ).RequireRestart(),
        new SwitchSetting(
            "so_reuseport = 0",
            s => s.SoReusePort,
            (s, v) => s with { SoReusePort = v },
            "Lets several processes listen on the same port."
        ).RequireRestart(),
        new TypedSetting<int>(
            "peer_id = 0",
            new IntegerKind(0, PeerConfig.MaxId),
            s => s.PeerId,
            (s, v) => s with { PeerId = v },
            "ID of this process in [peers]; 0 disables peering."
        ),
        new TypedSetting<string?>(
            "logfile =",
            ValueKinds.UnreadFile,
            s => s.LogFile,
            (s, v) => s with { LogFile = v ?? "" },
            "Log file, opened for appending."
        ),
        new TypedSetting<LogFormat>(
            "log_format = text",
            ValueKinds.LogFormat,
            s => s.LogFormat,
            (s, v) => s with { LogFormat = v },
            "`text` is PgBouncer's format; `json` writes one object per line."
        ).RequireRestart(),
        new SwitchSetting(
            "log_async = 1",
            s => s.LogAsync,
            (s, v) => s with { LogAsync = v },
            "Writes the log in the background. With 0, no line is late, but a slow disk delays clients."
        ).PgBouncerDefault("0"),
        new TypedSetting<ConsoleColumns>(
            "console_columns = auto",
            ValueKinds.ConsoleColumns,
            s => s.ConsoleColumns,
            (s, v) => s with { ConsoleColumns = v },
            "`pgbouncer` shows only PgBouncer's console columns; `dcp` adds more. `auto` means `pgbouncer` if the "
                + "binary has that name."
        ).PgBouncerDefault("pgbouncer"),
        new SwitchSetting(
            "observe_traffic = 0",
            s => s.ObserveTraffic,
            (s, v) => s with { ObserveTraffic = v },
            "Records each application's session state and concurrency for `dcp advise`. See docs/advise.md."
        ),
        new TypedSetting<string?>(
            "pidfile =",
            ValueKinds.UnreadFile,
            s => s.PidFile,
            (s, v) => s with { PidFile = v ?? "" },
            "File in which to write the process ID."
        ).RequireRestart(),
        new TypedSetting<string?>(
            "user",
            new TextKind("a user name"),
            s => s.User,
            (s, v) => s with { User = v },
            "Unix user to switch to when started as root."
        ).RequireRestart(),
        new TypedSetting<string?>(
            "job_name = pgbouncer",
            ValueKinds.Text,
            s => s.JobName,
            (s, v) => s with { JobName = v ?? "" },
            "Windows service name (alias: service_name)."
        ).RequireRestart(),
        new TypedSetting<string?>(
            "conffile",
            ValueKinds.UnreadFile,
            s => s.ConfFile,
            (s, v) => s with { ConfFile = v },
            "Configuration file that RELOAD reads."
        ),
        new TypedSetting<string?>(
            "resolv_conf =",
            ValueKinds.UnreadFile,
            s => s.ResolvConf,
            (s, v) => s with { ResolvConf = v ?? "" },
            "Path of a custom resolv.conf."
        ).RequireRestart(),
        new SwitchSetting("syslog = 0", s => s.Syslog, (s, v) => s with { Syslog = v }, "Also logs to syslog."),
        new TypedSetting<string?>(
            "syslog_ident = pgbouncer",
            ValueKinds.Text,
            s => s.SyslogIdent,
            (s, v) => s with { SyslogIdent = v ?? "" },
            "Program name in syslog."
        ),
        new TypedSetting<string?>(
            "syslog_facility = daemon",
            ValueKinds.Text,
            s => s.SyslogFacility,
            (s, v) => s with { SyslogFacility = v ?? "" },
            "Syslog facility: auth, authpriv, daemon, user, or local0 to local7."
        ),
        new TypedSetting<int>(
            "verbose",
            new IntegerKind(0, 100),
            s => s.Verbose,
            (s, v) => s with { Verbose = v },
            "1 also logs server connection attempts, client login times, and the lines that log_connections and "
                + "log_disconnections suppress."
        ),
        new SwitchSetting(
            "strict = 0",
            s => s.Strict,
            (s, v) => s with { Strict = v },
            "Treats a missing or invalid address, directory, `auth_file` or line in that file as an error. Otherwise "
                + "dcp warns and continues."
        ),
        new TypedSetting<int>(
            "reactors = auto",
            new AutoIntegerKind(new IntegerKind(1, 1_024)),
            s => s.ReactorCount,
            (s, v) => s with { ReactorCount = v },
            "Number of event loop threads. `auto` means one per four cores (at least one, at most four). Raise it "
                + "if `SHOW PROBLEMS` reports saturated loops."
        ).RequireRestart(),
        new TypedSetting<TransportChoice>(
            "transport = auto",
            ValueKinds.Transport,
            s => s.Transport,
            (s, v) => s with { Transport = v },
            "Network I/O method. `auto` uses io_uring if it is allowed and has the features of Linux 6.17, "
                + "otherwise sockets. On older kernels, `io_uring` reports idle time as iowait, and needs more memory "
                + "and CPU for large messages."
        ).RequireRestart(),
    ];
}
