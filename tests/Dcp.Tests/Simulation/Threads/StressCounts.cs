namespace Dcp.Tests.Simulation.Threads;

/// <summary>Number of operations of a <see cref="StressRun"/>'s clients. Used only on the test reactor.</summary>
internal sealed class StressCounts
{
    internal long Responses { get; set; }

    internal long CancelRequests { get; set; }

    /// <summary>Queries that ended by a cancel request.</summary>
    internal long CancelledQueries { get; set; }

    internal long Connects { get; set; }

    /// <summary>Connections that ended by a time limit, or with their server.</summary>
    internal long DroppedConnections { get; set; }

    internal long KilledServers { get; set; }

    /// <summary>A client has found an error, so the others can stop.</summary>
    internal bool HasFailed { get; set; }

    public override string ToString() =>
        $"{Responses} answers, {CancelRequests} cancel requests of which {CancelledQueries} took effect, {Connects} connects, {DroppedConnections} connections cut, {KilledServers} servers killed";
}
