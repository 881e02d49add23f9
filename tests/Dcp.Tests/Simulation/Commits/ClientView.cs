using Dcp.Wire;

namespace Dcp.Tests.Simulation.Commits;

/// <summary>A request and its response, which is incomplete if the connection has ended first.</summary>
internal sealed record Exchange(Request Request, SimResponse Response);

/// <summary>Everything that one client has sent and seen.</summary>
internal sealed class ClientView(string name)
{
    internal string Name => name;

    internal List<Exchange> Exchanges { get; } = [];

    internal ErrorFields? FatalError { get; set; }

    /// <summary>A request got neither a response nor a disconnect.</summary>
    internal bool HasHung { get; set; }

    /// <summary>The client was idle in a block, and stayed connected long after its server had gone.</summary>
    internal bool HasOutlivedServer { get; set; }
}
