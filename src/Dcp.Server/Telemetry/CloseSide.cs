namespace Dcp.Server.Telemetry;

/// <summary>The side whose connection was closed.</summary>
internal enum CloseSide
{
    Client,
    Server,

    /// <summary>A client of a frontend.</summary>
    Frontend,
}

internal static class CloseSideLabels
{
    internal static string ToLabel(this CloseSide side) =>
        side switch
        {
            CloseSide.Client => "client",
            CloseSide.Server => "server",
            CloseSide.Frontend => "frontend",
            _ => throw new ArgumentOutOfRangeException(nameof(side)),
        };
}
