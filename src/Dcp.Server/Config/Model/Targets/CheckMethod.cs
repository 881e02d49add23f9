namespace Dcp.Server.Config;

/// <summary>The value of <c>check</c>: the kind of check and its address.</summary>
/// <param name="Port">The port, if it is not the target's; otherwise null.</param>
/// <param name="Path">The path and query of an HTTP check.</param>
public sealed record CheckMethod(CheckKind Kind, int? Port = null, string Path = "/", bool IsTls = false)
{
    public static readonly CheckMethod None = new(CheckKind.None);

    public static readonly CheckMethod Tcp = new(CheckKind.Tcp);

    /// <summary>
    /// The check is CockroachDB's readiness endpoint. Status 503 is no failure if the node is about to shut down,
    /// because it still serves existing connections.
    /// </summary>
    public bool IsReadinessCheck =>
        Kind == CheckKind.Http
        && Path.StartsWith("/health?", StringComparison.Ordinal)
        && Path.Contains("ready=", StringComparison.Ordinal);

    /// <summary>
    /// Parses a check kind, or a URL without a host (the target's host is used). Null for any other text.
    /// </summary>
    public static CheckMethod? Parse(string text)
    {
        var schemeEnd = text.IndexOf("://", StringComparison.Ordinal);
        var scheme = (schemeEnd < 0 ? text : text[..schemeEnd]).ToLowerInvariant();
        CheckKind? kind = scheme switch
        {
            "" or "tcp" => CheckKind.Tcp,
            "pgsql" => CheckKind.Pgsql,
            "query" => CheckKind.Query,
            "http" or "https" when schemeEnd >= 0 => CheckKind.Http,
            "off" or "none" when schemeEnd < 0 => CheckKind.None,
            _ => null,
        };
        var rest = schemeEnd < 0 ? "" : text[(schemeEnd + 3)..];
        var slash = rest.IndexOf('/', StringComparison.Ordinal);
        var authority = slash < 0 ? rest : rest[..slash];
        var path = slash < 0 ? "/" : rest[slash..];
        // The path is copied unchanged to the request, so it must not contain a line break.
        if (kind is null || path.Any(c => c is <= ' ' or >= '\x7f') || (kind != CheckKind.Http && slash >= 0))
            return null;
        if (authority.Length == 0)
            return new CheckMethod(kind.Value, null, path, scheme == "https");
        return BindAddress.SplitHostPort(authority) is ("", var port)
            ? new CheckMethod(kind.Value, port, path, scheme == "https")
            : null;
    }

    public override string ToString()
    {
        var port = Port is { } number ? $":{number}" : "";
        return Kind switch
        {
            CheckKind.None => "off",
            CheckKind.Http => $"{(IsTls ? "https" : "http")}://{port}{Path}",
            CheckKind.Tcp => WithPort("tcp"),
            CheckKind.Pgsql => WithPort("pgsql"),
            CheckKind.Query => WithPort("query"),
            _ => throw new InvalidOperationException("Unknown kind of check."),
        };

        string WithPort(string scheme) => Port is null ? scheme : $"{scheme}://{port}";
    }
}
