namespace Dcp.Tests.Simulation.Threads;

/// <summary>Number of operations of a <see cref="StressRun"/>'s clients. On the reactor outside.</summary>
internal sealed class StressCounts
{
    internal long Responses { get; set; }

    internal long Cancels { get; set; }

    /// <summary>Queries that ended by a cancel request.</summary>
    internal long Cancelled { get; set; }

    internal long Connects { get; set; }

    /// <summary>Connections that ended by a time limit, or with their server.</summary>
    internal long Dropped { get; set; }

    internal long Kills { get; set; }

    /// <summary>A client has found an error, so the others can stop.</summary>
    internal bool HasFailed { get; set; }

    public override string ToString() =>
        $"{Responses} answers, {Cancels} cancel requests of which {Cancelled} took effect, {Connects} connects, {Dropped} connections cut, {Kills} servers killed";
}
