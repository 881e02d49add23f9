using System.Net.Security;
using System.Security.Authentication;
using Dcp.Net.Tls;

namespace Dcp.Server.Config;

/// <summary>
/// The TLS versions and cipher suites in settings, in OpenSSL's and PgBouncer's words (<c>client_tls_protocols</c>,
/// <c>server_tls_ciphers</c>, ...). Suites may have OpenSSL's or the standard's names. dcp asks OpenSSL for the meaning
/// of classes of suites.
/// </summary>
internal static class TlsSettingsParser
{
#pragma warning disable CA5397 // Old versions are only used if the administrator names them.
    private const SslProtocols Tls10 = (SslProtocols)0xC0;
    private const SslProtocols Tls11 = (SslProtocols)0x300;
    private const SslProtocols AllProtocols = Tls10 | Tls11 | SslProtocols.Tls12 | SslProtocols.Tls13;

    /// <summary>Keywords that select the system's default cipher suites.</summary>
    private static readonly string[] s_defaultKeywords =
    [
        "default",
        "secure",
        "normal",
        "fast",
        "compat",
        "legacy",
        "insecure",
        "all",
        "",
    ];

    private static readonly Dictionary<string, TlsCipherSuite> s_suitesByName = CreateNameTable();

    /// <summary>
    /// OpenSSL's name for a suite of TLS 1.2 and before. For TLS 1.3, OpenSSL uses the standard's names too.
    /// </summary>
    internal static string GetOpenSslName(TlsCipherSuite suite)
    {
        var standardName = suite.ToString();
        var withIndex = standardName.IndexOf("_WITH_", StringComparison.Ordinal);
        if (withIndex < 0)
            return standardName;
        var keyExchange = standardName["TLS_".Length..withIndex].Replace('_', '-');
        var cipher = standardName[(withIndex + "_WITH_".Length)..]
            .Replace("AES_", "AES", StringComparison.Ordinal)
            .Replace("_CBC", "", StringComparison.Ordinal)
            .Replace("POLY1305_SHA256", "POLY1305", StringComparison.Ordinal)
            .Replace('_', '-');
        return keyExchange == "RSA" ? cipher : $"{keyExchange}-{cipher}";
    }

    /// <summary>Null for the system's choice.</summary>
    internal static string? ParseCurves(string text) => text is "auto" or "none" or "" ? null : text;

    /// <summary>Parses client_tls_dheparams. Null for a value that PgBouncer does not accept.</summary>
    internal static TlsDhMode? ParseDh(string text) =>
        text switch
        {
            "none" => TlsDhMode.None,
            "auto" or "" => TlsDhMode.Automatic,
            "legacy" => TlsDhMode.Weak,
            _ => null,
        };

    /// <summary>None for the system's choice.</summary>
    internal static SslProtocols ParseProtocols(NameList names) =>
        TryParseProtocols(names.Text, out var protocols)
        && !names.Text.Equals("secure", StringComparison.OrdinalIgnoreCase)
            ? protocols
            : SslProtocols.None;

    /// <summary>
    /// Reads words separated by commas, colons or spaces. A word with ! before it removes a version, from all versions
    /// if it is the first word. False if a word is unknown, or if no version is left.
    /// </summary>
    internal static bool TryParseProtocols(string text, out SslProtocols protocols)
    {
        protocols = SslProtocols.None;
        foreach (var word in text.Split([',', ':', ' ', '\t'], StringSplitOptions.RemoveEmptyEntries))
        {
            var isExcluded = word[0] == '!';
            if (ParseVersions(isExcluded ? word[1..] : word) is not { } versions)
                return false;
            if (isExcluded && protocols == SslProtocols.None)
                protocols = AllProtocols;
            protocols = isExcluded ? protocols & ~versions : protocols | versions;
        }

        return protocols != SslProtocols.None;
    }

    private static SslProtocols? ParseVersions(string word) =>
        word.ToLowerInvariant() switch
        {
            "tlsv1.0" => Tls10,
            "tlsv1.1" => Tls11,
            "tlsv1.2" => SslProtocols.Tls12,
            "tlsv1.3" => SslProtocols.Tls13,
            "secure" or "default" => SslProtocols.Tls12 | SslProtocols.Tls13,
            "all" or "legacy" or "tlsv1" => AllProtocols,
            _ => null,
        };
#pragma warning restore CA5397

    /// <summary>
    /// Null for the system's choice. The same applies to the suites of TLS 1.3, or of older versions, if none of them
    /// is named. An unknown suite is added to the problems, with OpenSSL's own error text.
    /// </summary>
    internal static IReadOnlyList<TlsCipherSuite>? ParseSuites(string ciphers, string? ciphers13, List<string> problems)
    {
        var tls12Suites = IsCipherExpression(ciphers)
            ? ExpandCipherExpression(ciphers, problems)
            : ParseSuiteNames(ciphers, "failed to set ciphers", problems);
        var tls13Suites = ParseSuiteNames(ciphers13 ?? "", "failed to set the TLSv1.3 cipher suites", problems);
        return tls12Suites is null && tls13Suites is null ? null : [.. tls13Suites ?? [], .. tls12Suites ?? []];
    }

    /// <summary>The @SECLEVEL in an OpenSSL cipher string; null for the system default.</summary>
    internal static int? ParseSecurityLevel(string ciphers)
    {
        const string prefix = "@SECLEVEL=";
        var digitIndex = ciphers.IndexOf(prefix, StringComparison.Ordinal) + prefix.Length;
        return digitIndex >= prefix.Length && digitIndex < ciphers.Length && ciphers[digitIndex] is >= '0' and <= '5'
            ? ciphers[digitIndex] - '0'
            : null;
    }

    /// <summary>The text is more than a plain list of suites.</summary>
    private static bool IsCipherExpression(string text) =>
        !s_defaultKeywords.Contains(text)
        && !text.Split(':', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries)
            .All(s_suitesByName.ContainsKey);

    private static IReadOnlyList<TlsCipherSuite>? ExpandCipherExpression(string text, List<string> problems)
    {
        var suites = SystemCiphers.Expand(text);
        if (suites is null)
            problems.Add($"failed to set ciphers: \"{text}\" matches no cipher suite in the system's OpenSSL");
        return suites;
    }

    private static List<TlsCipherSuite>? ParseSuiteNames(string text, string errorPrefix, List<string> problems)
    {
        if (s_defaultKeywords.Contains(text))
            return null;
        List<TlsCipherSuite> suites = [];
        foreach (var name in text.Split(':', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries))
        {
            if (s_suitesByName.TryGetValue(name, out var suite))
                suites.Add(suite);
            else
                problems.Add($"{errorPrefix}: \"{name}\" is not a known cipher suite");
        }

        return suites;
    }

    private static Dictionary<string, TlsCipherSuite> CreateNameTable()
    {
        Dictionary<string, TlsCipherSuite> names = new(StringComparer.Ordinal);
        foreach (var suite in Enum.GetValues<TlsCipherSuite>())
        {
            names.TryAdd(GetOpenSslName(suite), suite);
            names.TryAdd(suite.ToString(), suite);
        }

        return names;
    }
}
