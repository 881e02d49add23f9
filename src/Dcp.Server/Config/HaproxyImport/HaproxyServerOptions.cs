using System.Text;

namespace Dcp.Server.Config.HaproxyImport;

/// <summary>The translated words of a server line.</summary>
internal sealed class HaproxyServerOptions
{
    /// <summary>The words in dcp's syntax, each with a space before it.</summary>
    internal StringBuilder Text { get; } = new();

    internal bool IsChecked { get; set; }

    /// <summary>The check uses TLS or not; null if the check itself decides.</summary>
    internal bool? CheckUsesTls { get; set; }

    /// <summary>The port of the check, if it differs from the server's.</summary>
    internal string? CheckPort { get; set; }

    /// <summary>The healthcheck section that replaces the backend's check for this server.</summary>
    internal string? Healthcheck { get; set; }
}
