namespace Dcp.Server.Config;

/// <summary>The rights of a user on the web page.</summary>
public enum WebRole
{
    /// <summary>Read-only access.</summary>
    Viewer,

    /// <summary>May also act: pause, resume, drain, reload, kill.</summary>
    Operator,
}

internal static class WebRoleLabels
{
    internal static string ToLabel(this WebRole role) =>
        role switch
        {
            WebRole.Viewer => "viewer",
            WebRole.Operator => "operator",
            _ => throw new ArgumentOutOfRangeException(nameof(role)),
        };
}
