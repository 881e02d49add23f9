using System.Text;

namespace Dcp.Server.Config.HaproxyImport;

/// <summary>The translated options of a server line.</summary>
internal sealed class HaproxyServerOptions
{
    /// <summary>The options in dcp's syntax, each with a space before it.</summary>
    internal StringBuilder Text { get; } = new();

    internal bool HasCheck { get; set; }

    /// <summary>True if the check uses TLS. Null: the check's own setting decides.</summary>
    internal bool? CheckUsesTls { get; set; }

    /// <summary>The port of the check, if it differs from the server's.</summary>
    internal string? CheckPort { get; set; }

    /// <summary>The healthcheck section that replaces the backend's check for this server.</summary>
    internal string? HealthcheckName { get; set; }
}
