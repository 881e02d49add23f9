using Dcp.Server.Config.Schema;

namespace Dcp.Server.Config;

public sealed partial record PoolerSettings
{
    public SslMode ClientTlsSslMode { get; init; }
    public string ClientTlsKeyFile { get; init; } = "";
    public string ClientTlsCertFile { get; init; } = "";
    public string ClientTlsCaFile { get; init; } = "";
    public NameList ClientTlsProtocols { get; init; } = NameList.Empty;
    public string ClientTlsCiphers { get; init; } = "";
    public string? ClientTls13Ciphers { get; init; }
    public string ClientTlsEcdhCurve { get; init; } = "";
    public string ClientTlsDheParams { get; init; } = "";
    public TlsRecordsMode TlsRecords { get; init; }
    public SslMode ServerTlsSslMode { get; init; }
    public SslNegotiation ServerTlsSslNegotiation { get; init; }
    public string ServerTlsCaFile { get; init; } = "";
    public string ServerTlsKeyFile { get; init; } = "";
    public string ServerTlsCertFile { get; init; } = "";
    public NameList ServerTlsProtocols { get; init; } = NameList.Empty;
    public string ServerTlsCiphers { get; init; } = "";
    public string? ServerTls13Ciphers { get; init; }
    public NetworkList AcceptProxyFrom { get; init; } = NetworkList.Empty;
    public int PktBuf { get; init; }
    public int MaxPacketSize { get; init; }
    public int SbufLoopCnt { get; init; }
    public bool TcpDeferAccept { get; init; }
    public int TcpSocketBuffer { get; init; }
    public bool TcpKeepAlive { get; init; }
    public int TcpKeepCnt { get; init; }
    public TimeSpan TcpKeepIdle { get; init; }
    public TimeSpan TcpKeepIntvl { get; init; }
    public TimeSpan TcpUserTimeout { get; init; }
}

/// <summary>The required security of a connection: libpq's sslmode.</summary>
public enum SslMode
{
    Disable,
    Allow,
    Prefer,
    Require,
    VerifyCa,
    VerifyFull,
}

/// <summary>The TLS negotiation method: libpq's sslnegotiation.</summary>
public enum SslNegotiation
{
    /// <summary>The client first asks whether the server supports TLS.</summary>
    Postgres,

    /// <summary>TLS begins at once and names PostgreSQL's protocol (from PostgreSQL 17 on).</summary>
    Direct,
}

/// <summary>
/// The code that encrypts the records of TLS 1.3 (<c>tls_records</c>). OpenSSL always does the handshake.
/// </summary>
public enum TlsRecordsMode
{
    /// <summary>dcp, but OpenSSL on hosts in FIPS mode.</summary>
    Auto,

    /// <summary>dcp, with OpenSSL's ciphers.</summary>
    Dcp,

    OpenSsl,
}

/// <summary>Settings for TLS and the network.</summary>
internal static class NetworkSettings
{
    /// <summary>TLS versions in the syntax of libtls, which PgBouncer uses. The text is kept as written.</summary>
    private static readonly ParsedKind<NameList> ProtocolsKind = new(
        "a comma-separated list of tlsv1.0, tlsv1.1, tlsv1.2, tlsv1.3, all, secure, legacy; a leading ! excludes one",
        text => TlsSettingsParser.TryParseProtocols(text, out _) ? new NameList(text) : null
    );

    public static IEnumerable<Setting> All { get; } =
    [
        new TypedSetting<SslMode>(
            "client_tls_sslmode = disable",
            ValueKinds.SslMode,
            s => s.ClientTlsSslMode,
            (s, v) => s with { ClientTlsSslMode = v },
            "TLS mode for clients. allow and prefer make TLS optional. verify-ca and verify-full also require a client "
                + "certificate."
        ),
        new TypedSetting<string?>(
            "client_tls_key_file =",
            ValueKinds.TlsFile,
            s => s.ClientTlsKeyFile,
            (s, v) => s with { ClientTlsKeyFile = v ?? "" },
            "dcp's private key (PEM)."
        ),
        new TypedSetting<string?>(
            "client_tls_cert_file =",
            ValueKinds.TlsFile,
            s => s.ClientTlsCertFile,
            (s, v) => s with { ClientTlsCertFile = v ?? "" },
            "dcp's certificate (PEM)."
        ),
        new TypedSetting<string?>(
            "client_tls_ca_file =",
            ValueKinds.TlsFile,
            s => s.ClientTlsCaFile,
            (s, v) => s with { ClientTlsCaFile = v ?? "" },
            "CA certificates for verifying clients."
        ),
        new TypedSetting<NameList>(
            "client_tls_protocols = secure",
            ProtocolsKind,
            s => s.ClientTlsProtocols,
            (s, v) => s with { ClientTlsProtocols = v },
            "TLS versions for clients. `secure` means 1.2 and 1.3."
        ),
        new TypedSetting<string?>(
            "client_tls_ciphers = default",
            ValueKinds.Text,
            s => s.ClientTlsCiphers,
            (s, v) => s with { ClientTlsCiphers = v ?? "" },
            "Client ciphers for TLS 1.2 and earlier."
        ),
        new TypedSetting<string?>(
            "client_tls13_ciphers",
            ValueKinds.Text,
            s => s.ClientTls13Ciphers,
            (s, v) => s with { ClientTls13Ciphers = v },
            "Client ciphers for TLS 1.3."
        ),
        new TypedSetting<string?>(
            "client_tls_ecdhcurve = auto",
            ValueKinds.Text,
            s => s.ClientTlsEcdhCurve,
            (s, v) => s with { ClientTlsEcdhCurve = v ?? "" },
            "Colon-separated OpenSSL curve names for ECDH with clients."
        ),
        new TypedSetting<string?>(
            "client_tls_dheparams = auto",
            ValueKinds.Text,
            s => s.ClientTlsDheParams,
            (s, v) => s with { ClientTlsDheParams = v ?? "" },
            "DHE parameters for clients using TLS 1.2 or earlier: `none`, `auto` or `legacy` (1024 bits)."
        ),
        new TypedSetting<TlsRecordsMode>(
            "tls_records = auto",
            ValueKinds.TlsRecords,
            s => s.TlsRecords,
            (s, v) => s with { TlsRecords = v },
            "Implementation that encrypts TLS 1.3 records. Use `openssl` if an audit requires it. It needs more "
                + "memory, and its clients stay on the old process after an online restart. `auto` means `openssl` in "
                + "FIPS mode, otherwise `dcp`."
        ),
        new TypedSetting<SslMode>(
            "server_tls_sslmode = prefer",
            ValueKinds.SslMode,
            s => s.ServerTlsSslMode,
            (s, v) => s with { ServerTlsSslMode = v },
            "TLS mode for server connections, as in libpq. Only verify-ca and verify-full verify the certificate."
        ),
        new TypedSetting<SslNegotiation>(
            "server_tls_sslnegotiation = postgres",
            ValueKinds.SslNegotiation,
            s => s.ServerTlsSslNegotiation,
            (s, v) => s with { ServerTlsSslNegotiation = v },
            "TLS negotiation method. `direct` saves a round trip but requires PostgreSQL 17 or later."
        ),
        new TypedSetting<string?>(
            "server_tls_ca_file =",
            ValueKinds.TlsFile,
            s => s.ServerTlsCaFile,
            (s, v) => s with { ServerTlsCaFile = v ?? "" },
            "CA certificates for verifying the database."
        ),
        new TypedSetting<string?>(
            "server_tls_key_file =",
            ValueKinds.TlsFile,
            s => s.ServerTlsKeyFile,
            (s, v) => s with { ServerTlsKeyFile = v ?? "" },
            "Private key for server_tls_cert_file. `%u` expands to the database user."
        ),
        new TypedSetting<string?>(
            "server_tls_cert_file =",
            ValueKinds.TlsFile,
            s => s.ServerTlsCertFile,
            (s, v) => s with { ServerTlsCertFile = v ?? "" },
            "Client certificate presented to the database. `%u` expands to the database user."
        ),
        new TypedSetting<NameList>(
            "server_tls_protocols = secure",
            ProtocolsKind,
            s => s.ServerTlsProtocols,
            (s, v) => s with { ServerTlsProtocols = v },
            "TLS versions for server connections. `secure` means 1.2 and 1.3."
        ),
        new TypedSetting<string?>(
            "server_tls_ciphers = default",
            ValueKinds.Text,
            s => s.ServerTlsCiphers,
            (s, v) => s with { ServerTlsCiphers = v ?? "" },
            "Server connection ciphers for TLS 1.2 and earlier."
        ),
        new TypedSetting<string?>(
            "server_tls13_ciphers",
            ValueKinds.Text,
            s => s.ServerTls13Ciphers,
            (s, v) => s with { ServerTls13Ciphers = v },
            "Server connection ciphers for TLS 1.3."
        ),
        new TypedSetting<NetworkList>(
            "accept_proxy_from =",
            new ParsedKind<NetworkList>(
                "a comma-separated list of addresses and networks, such as 10.0.0.0/8",
                NetworkList.Parse
            ),
            s => s.AcceptProxyFrom,
            (s, v) => s with { AcceptProxyFrom = v },
            "Load balancers that send a PROXY protocol header (v1 or v2). dcp rejects their logins without a header, "
                + "and headers from other addresses. See docs/load-balancing.md."
        ),
        new TypedSetting<int>(
            "pkt_buf = 4096",
            new ByteSizeKind(1),
            s => s.PktBuf,
            (s, v) => s with { PktBuf = v },
            "Packet buffer size."
        ).RequireRestart(),
        new TypedSetting<int>(
            "max_packet_size = 2147483647",
            new ByteSizeKind(256),
            s => s.MaxPacketSize,
            (s, v) => s with { MaxPacketSize = v },
            "Maximum size of a protocol message."
        ),
        new CountSetting(
            "sbuf_loopcnt = 5",
            s => s.SbufLoopCnt,
            (s, v) => s with { SbufLoopCnt = v },
            "Maximum buffers processed for one connection before moving to the next; 0 means unlimited."
        ),
        new SwitchSetting(
            "tcp_defer_accept = 1",
            s => s.TcpDeferAccept,
            (s, v) => s with { TcpDeferAccept = v },
            "Defers accepting a connection until the client sends data."
        ),
        new TypedSetting<int>(
            "tcp_socket_buffer = 0",
            new ByteSizeKind(0),
            s => s.TcpSocketBuffer,
            (s, v) => s with { TcpSocketBuffer = v },
            "Kernel socket buffer size; 0 uses the system default."
        ),
        new SwitchSetting(
            "tcp_keepalive = 1",
            s => s.TcpKeepAlive,
            (s, v) => s with { TcpKeepAlive = v },
            "Enables TCP keepalives to detect dead peers."
        ),
        new TypedSetting<int>(
            "tcp_keepcnt = 0",
            new IntegerKind(0, 127),
            s => s.TcpKeepCnt,
            (s, v) => s with { TcpKeepCnt = v },
            "Unanswered keepalives before a connection is closed; 0 uses the system default."
        ),
        new TypedSetting<TimeSpan>(
            "tcp_keepidle = 0",
            ValueKinds.WholeSeconds,
            s => s.TcpKeepIdle,
            (s, v) => s with { TcpKeepIdle = v },
            "Idle time before the first keepalive. 0 uses the system default, so a dead client can hold its locks for "
                + "two hours. Set tcp_keepintvl and tcp_keepcnt too."
        ),
        new TypedSetting<TimeSpan>(
            "tcp_keepintvl = 0",
            ValueKinds.WholeSeconds,
            s => s.TcpKeepIntvl,
            (s, v) => s with { TcpKeepIntvl = v },
            "Interval between keepalives; 0 uses the system default."
        ),
        new TypedSetting<TimeSpan>(
            "tcp_user_timeout = 0",
            ValueKinds.Milliseconds,
            s => s.TcpUserTimeout,
            (s, v) => s with { TcpUserTimeout = v },
            "How long sent data may remain unacknowledged; 0 uses the system default. It also disconnects a live "
                + "peer that stops reading for that long, as in a paused export or a COPY that waits for a lock."
        ),
    ];
}
