using static Dcp.Server.Config.Schema.KeyFactory<Dcp.Server.Config.WebConfig>;

namespace Dcp.Server.Config.Schema;

/// <summary>The settings of [web], without its users and tokens.</summary>
internal static class WebKeys
{
    internal const string Listen = "listen";

    public static IReadOnlyList<Key<WebConfig>> All { get; } =
    [
        Key(
            Listen,
            ValueKinds.Binds,
            (w, v) => w with { ListenAddresses = v },
            "Addresses to listen on. Required. Non-loopback addresses need users and TLS."
        ),
        Key(
            "tls_cert_file",
            ValueKinds.TlsFile,
            (w, v) => w with { TlsCertFile = v ?? "" },
            "Certificate (PEM), followed by any intermediate certificates.",
            w => w.TlsCertFile
        ),
        Key(
            "tls_key_file",
            ValueKinds.TlsFile,
            (w, v) => w with { TlsKeyFile = v ?? "" },
            "Private key, if not in tls_cert_file.",
            w => w.TlsKeyFile
        ),
        Key(
            "insecure",
            new ParsedKind<NameList>(
                $"a comma-separated list of {WebConfig.NoAuth}, {WebConfig.NoTls}",
                ParseInsecureOptions
            ),
            (w, v) => w with { InsecureOptions = v },
            "Allows non-loopback addresses without TLS (`no-tls`, for use behind other encryption) or without users "
                + "(`no-auth`)."
        ),
        Key(
            "max_connections",
            new IntegerKind(1, 10_000),
            (w, v) => w with { MaxConnections = v },
            "Maximum HTTP connections. Default: 200."
        ),
    ];

    private static NameList? ParseInsecureOptions(string text)
    {
        NameList words = new(text);
        string[] unknownWords =
        [
            .. words.Names.Except([WebConfig.NoAuth, WebConfig.NoTls], StringComparer.OrdinalIgnoreCase),
        ];
        return words.Names.Count > 0 && unknownWords.Length == 0 ? words : null;
    }
}
