namespace Dcp.Server.Telemetry;

/// <summary>Problems of the same severity are listed in this order, so that a symptom cannot hide its cause.</summary>
internal enum ProblemKind
{
    /// <summary>Lines of the log cannot be written.</summary>
    Log,

    /// <summary>An address cannot be listened on.</summary>
    Listen,

    /// <summary>The name of a host does not resolve.</summary>
    Dns,

    /// <summary>No host of a database can be reached.</summary>
    Database,

    /// <summary>The limit of open files keeps new clients out.</summary>
    Files,

    /// <summary>Clients of a database wait, because none of its hosts has the required role.</summary>
    Hosts,

    /// <summary>The configuration was changed and cannot be used: the previous one is still in use.</summary>
    Config,

    /// <summary>A password_command fails: there is no password for new server connections.</summary>
    Password,

    /// <summary>A large share of a busy pool's transactions cause a state probe or a reset.</summary>
    State,

    /// <summary>A server that was considered clean still had a client's session state.</summary>
    Audit,

    /// <summary>Logins fail: those of clients, those of dcp to the database, or auth_query.</summary>
    Login,

    /// <summary>Clients wait for a server, and the database is not known to be the reason.</summary>
    Pool,

    /// <summary>Clients wait for a server, and the servers in use are busy running statements.</summary>
    Busy,

    /// <summary>A client is idle in a transaction.</summary>
    Transaction,

    /// <summary>Statements wait for locks.</summary>
    Lock,

    /// <summary>Clients wait for a server, because others keep theirs between transactions.</summary>
    Pinned,

    /// <summary>Clients give up while they wait.</summary>
    Overload,

    /// <summary>PAUSE or a shutdown waits for clients to release their servers.</summary>
    Wait,

    /// <summary>Requests or clients are refused, because dcp is near its memory limit.</summary>
    Memory,

    /// <summary>An event loop is often late, which delays all its clients.</summary>
    Delay,
}

internal static class ProblemKindLabels
{
    internal static string ToLabel(this ProblemKind kind) =>
        kind switch
        {
            ProblemKind.Log => "log",
            ProblemKind.Listen => "listen",
            ProblemKind.Dns => "dns",
            ProblemKind.Database => "database",
            ProblemKind.Files => "files",
            ProblemKind.Hosts => "hosts",
            ProblemKind.Config => "config",
            ProblemKind.Password => "password",
            ProblemKind.State => "state",
            ProblemKind.Audit => "audit",
            ProblemKind.Login => "login",
            ProblemKind.Pool => "pool",
            ProblemKind.Busy => "busy",
            ProblemKind.Transaction => "transaction",
            ProblemKind.Lock => "lock",
            ProblemKind.Pinned => "pinned",
            ProblemKind.Overload => "overload",
            ProblemKind.Wait => "wait",
            ProblemKind.Memory => "memory",
            ProblemKind.Delay => "delay",
            _ => throw new ArgumentOutOfRangeException(nameof(kind)),
        };
}
