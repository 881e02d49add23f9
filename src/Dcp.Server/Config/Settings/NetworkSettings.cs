using Dcp.Server.Config.Table;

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
    public TlsRecordsBy TlsRecords { get; init; }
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

/// <summary>The beginning of a TLS connection: libpq's sslnegotiation.</summary>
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
public enum TlsRecordsBy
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
    /// <summary>As OpenBSD's libtls reads them for PgBouncer; kept as written.</summary>
    private static readonly ParsedKind<NameList> Protocols = new(
        "a comma-separated list of tlsv1.0, tlsv1.1, tlsv1.2, tlsv1.3, all, secure, legacy; ! before one leaves it out",
        text => TlsChoice.TryProtocols(text, out _) ? new NameList(text) : null
    );

    public static IEnumerable<Setting> All { get; } =
    [
        new TypedSetting<SslMode>(
            "client_tls_sslmode = disable",
            Kinds.SslMode,
            s => s.ClientTlsSslMode,
            (s, v) => s with { ClientTlsSslMode = v },
            "TLS with clients: not offered, the client's choice (allow, prefer), required, or with a "
                + "certificate of the client (verify-ca, verify-full)."
        ),
        new TypedSetting<string?>(
            "client_tls_key_file =",
            Kinds.File,
            s => s.ClientTlsKeyFile,
            (s, v) => s with { ClientTlsKeyFile = v ?? "" },
            "dcp's private key (PEM)."
        ),
        new TypedSetting<string?>(
            "client_tls_cert_file =",
            Kinds.File,
            s => s.ClientTlsCertFile,
            (s, v) => s with { ClientTlsCertFile = v ?? "" },
            "dcp's certificate (PEM)."
        ),
        new TypedSetting<string?>(
            "client_tls_ca_file =",
            Kinds.File,
            s => s.ClientTlsCaFile,
            (s, v) => s with { ClientTlsCaFile = v ?? "" },
            "Authorities of the clients' certificates."
        ),
        new TypedSetting<NameList>(
            "client_tls_protocols = secure",
            Protocols,
            s => s.ClientTlsProtocols,
            (s, v) => s with { ClientTlsProtocols = v },
            "Versions of TLS with clients; `secure` is 1.2 and 1.3."
        ),
        new TypedSetting<string?>(
            "client_tls_ciphers = default",
            Kinds.Text,
            s => s.ClientTlsCiphers,
            (s, v) => s with { ClientTlsCiphers = v ?? "" },
            "Ciphers with clients up to TLS 1.2."
        ),
        new TypedSetting<string?>(
            "client_tls13_ciphers",
            Kinds.Text,
            s => s.ClientTls13Ciphers,
            (s, v) => s with { ClientTls13Ciphers = v },
            "Ciphers with clients from TLS 1.3 on."
        ),
        new TypedSetting<string?>(
            "client_tls_ecdhcurve = auto",
            Kinds.Text,
            s => s.ClientTlsEcdhCurve,
            (s, v) => s with { ClientTlsEcdhCurve = v ?? "" },
            "Curves of the key exchange with clients, by OpenSSL's names, separated by colons."
        ),
        new TypedSetting<string?>(
            "client_tls_dheparams = auto",
            Kinds.Text,
            s => s.ClientTlsDheParams,
            (s, v) => s with { ClientTlsDheParams = v ?? "" },
            "DHE key exchange with clients, up to TLS 1.2: `none`, `auto`, or `legacy` with 1,024 bits."
        ),
        new TypedSetting<TlsRecordsBy>(
            "tls_records = auto",
            Kinds.TlsRecords,
            s => s.TlsRecords,
            (s, v) => s with { TlsRecords = v },
            "Which code seals the records of TLS 1.3. `openssl` is for audits that want no other; it "
                + "costs memory, and `-R` leaves such clients with the old process. `auto` is `openssl` on "
                + "hosts in FIPS mode, otherwise `dcp`."
        ),
        new TypedSetting<SslMode>(
            "server_tls_sslmode = prefer",
            Kinds.SslMode,
            s => s.ServerTlsSslMode,
            (s, v) => s with { ServerTlsSslMode = v },
            "TLS with the database, as libpq's sslmode. Only verify-ca and verify-full check its certificate."
        ),
        new TypedSetting<SslNegotiation>(
            "server_tls_sslnegotiation = postgres",
            Kinds.SslNegotiation,
            s => s.ServerTlsSslNegotiation,
            (s, v) => s with { ServerTlsSslNegotiation = v },
            "How TLS with the database begins: `direct` saves a round trip, with PostgreSQL 17 and later."
        ),
        new TypedSetting<string?>(
            "server_tls_ca_file =",
            Kinds.File,
            s => s.ServerTlsCaFile,
            (s, v) => s with { ServerTlsCaFile = v ?? "" },
            "Authorities of the database's certificate."
        ),
        new TypedSetting<string?>(
            "server_tls_key_file =",
            Kinds.File,
            s => s.ServerTlsKeyFile,
            (s, v) => s with { ServerTlsKeyFile = v ?? "" },
            "Private key that dcp shows to the database; `%u` stands for the user."
        ),
        new TypedSetting<string?>(
            "server_tls_cert_file =",
            Kinds.File,
            s => s.ServerTlsCertFile,
            (s, v) => s with { ServerTlsCertFile = v ?? "" },
            "Certificate that dcp shows to the database; `%u` stands for the user who logs in there."
        ),
        new TypedSetting<NameList>(
            "server_tls_protocols = secure",
            Protocols,
            s => s.ServerTlsProtocols,
            (s, v) => s with { ServerTlsProtocols = v },
            "Versions of TLS with the database; `secure` is 1.2 and 1.3."
        ),
        new TypedSetting<string?>(
            "server_tls_ciphers = default",
            Kinds.Text,
            s => s.ServerTlsCiphers,
            (s, v) => s with { ServerTlsCiphers = v ?? "" },
            "Ciphers with the database up to TLS 1.2."
        ),
        new TypedSetting<string?>(
            "server_tls13_ciphers",
            Kinds.Text,
            s => s.ServerTls13Ciphers,
            (s, v) => s with { ServerTls13Ciphers = v },
            "Ciphers with the database from TLS 1.3 on."
        ),
        new TypedSetting<NetworkList>(
            "accept_proxy_from =",
            new ParsedKind<NetworkList>(
                "a comma-separated list of addresses and networks, as in 10.0.0.0/8",
                NetworkList.Parse
            ),
            s => s.AcceptProxyFrom,
            (s, v) => s with { AcceptProxyFrom = v },
            "Addresses of load balancers that send the client's own address in a PROXY header, version 1 or 2. "
                + "Logins from them without a header, and headers from elsewhere, are refused. See docs/load-balancing.md."
        ),
        new TypedSetting<int>(
            "pkt_buf = 4096",
            new SizeKind(1),
            s => s.PktBuf,
            (s, v) => s with { PktBuf = v },
            "Size of a buffer."
        ).NeedsRestart(),
        new TypedSetting<int>(
            "max_packet_size = 2147483647",
            new SizeKind(256),
            s => s.MaxPacketSize,
            (s, v) => s with { MaxPacketSize = v },
            "The longest message that dcp lets through."
        ),
        new CountSetting(
            "sbuf_loopcnt = 5",
            s => s.SbufLoopCnt,
            (s, v) => s with { SbufLoopCnt = v },
            "Buffers handled for one connection before the next gets its turn; 0 is unlimited."
        ),
        new SwitchSetting(
            "tcp_defer_accept = 1",
            s => s.TcpDeferAccept,
            (s, v) => s with { TcpDeferAccept = v },
            "Lets the kernel keep a client until it has sent something."
        ),
        new TypedSetting<int>(
            "tcp_socket_buffer = 0",
            new SizeKind(0),
            s => s.TcpSocketBuffer,
            (s, v) => s with { TcpSocketBuffer = v },
            "Size of a socket's buffers in the kernel; 0 leaves it to the system."
        ),
        new SwitchSetting(
            "tcp_keepalive = 1",
            s => s.TcpKeepAlive,
            (s, v) => s with { TcpKeepAlive = v },
            "Probes idle connections, to notice that the other end has vanished."
        ),
        new TypedSetting<int>(
            "tcp_keepcnt = 0",
            new IntegerKind(0, 127),
            s => s.TcpKeepCnt,
            (s, v) => s with { TcpKeepCnt = v },
            "Lost probes until a connection is closed; 0 leaves it to the system."
        ),
        new TypedSetting<TimeSpan>(
            "tcp_keepidle = 0",
            Kinds.WholeSeconds,
            s => s.TcpKeepIdle,
            (s, v) => s with { TcpKeepIdle = v },
            "Idle time until the first probe; 0 leaves it to the system, whose two hours are also how long a "
                + "vanished client keeps its locks. While an answer is being sent, only tcp_user_timeout or "
                + "query_timeout ends the wait."
        ),
        new TypedSetting<TimeSpan>(
            "tcp_keepintvl = 0",
            Kinds.WholeSeconds,
            s => s.TcpKeepIntvl,
            (s, v) => s with { TcpKeepIntvl = v },
            "Time between probes; 0 leaves it to the system."
        ),
        new TypedSetting<TimeSpan>(
            "tcp_user_timeout = 0",
            Kinds.Milliseconds,
            s => s.TcpUserTimeout,
            (s, v) => s with { TcpUserTimeout = v },
            "How long sent data may stay unacknowledged, a bare number in milliseconds; 0 leaves it to the system."
        ),
    ];
}
