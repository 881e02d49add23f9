using System.Globalization;

namespace Dcp.Net.Tls;

/// <summary>The alerts with which either end closes TLS (RFC 9846, 6), in OpenSSL's words.</summary>
public static class TlsAlert
{
    internal const byte WarningLevel = 1;
    internal const byte FatalLevel = 2;

    internal const byte CloseNotify = 0;
    internal const byte UnexpectedMessage = 10;
    internal const byte BadRecordMac = 20;
    internal const byte RecordOverflow = 22;
    internal const byte IllegalParameter = 47;
    internal const byte DecodeError = 50;
    internal const byte UserCanceled = 90;

    private static readonly Dictionary<byte, string> s_certificateAlerts = new()
    {
        [42] = "bad certificate",
        [43] = "unsupported certificate",
        [44] = "certificate revoked",
        [45] = "certificate expired",
        [46] = "certificate unknown",
        [48] = "unknown ca",
        [49] = "access denied",
        [116] = "certificate required",
    };

    private static readonly Dictionary<byte, string> s_otherAlerts = new()
    {
        [UnexpectedMessage] = "unexpected message",
        [BadRecordMac] = "bad record mac",
        [RecordOverflow] = "record overflow",
        [40] = "handshake failure",
        [IllegalParameter] = "illegal parameter",
        [DecodeError] = "decode error",
        [51] = "decrypt error",
        [70] = "protocol version",
        [71] = "insufficient security",
        [80] = "internal error",
        [109] = "missing extension",
        [110] = "unsupported extension",
        [112] = "unrecognized name",
        [117] = "general error",
        [120] = "no application protocol",
    };

    /// <summary>
    /// The reason why the other end has rejected dcp's certificate; null if the alert has another meaning.
    /// </summary>
    public static string? FindCertificateAlert(byte? alert) =>
        alert is { } code ? s_certificateAlerts.GetValueOrDefault(code) : null;

    internal static string GetName(byte alert) =>
        s_certificateAlerts.GetValueOrDefault(alert)
        ?? s_otherAlerts.GetValueOrDefault(alert)
        ?? alert.ToString(CultureInfo.InvariantCulture);
}
