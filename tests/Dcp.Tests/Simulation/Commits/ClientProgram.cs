namespace Dcp.Tests.Simulation.Commits;

internal enum Protocol
{
    Simple,
    Unnamed,
    Named,
}

/// <summary>An application's reaction to an error.</summary>
internal enum Reaction
{
    Stop,

    /// <summary>Sends ROLLBACK, and continues with the next job.</summary>
    RollBack,

    /// <summary>Rolls back to its last savepoint and continues, whether that works or not.</summary>
    RollBackToSavepoint,
    Ignore,
}

/// <summary>A query, or a batch that ends with a Sync. It gets one ReadyForQuery.</summary>
internal sealed record Request(Protocol Protocol, params Statement[] Statements)
{
    public override string ToString() => $"{Protocol}[{string.Join("; ", Statements.Select(one => one.Sql))}]";
}

/// <summary>Requests that are sent together. More than one form a pipeline.</summary>
internal sealed record Packet(params Request[] Requests)
{
    /// <summary>The time for which the client is idle before it sends the packet.</summary>
    internal TimeSpan Pause { get; init; }

    /// <summary>The time after which the client cancels the packet if it still waits for a response.</summary>
    internal TimeSpan? CancelDelay { get; init; }
}

/// <summary>The work of one client. Each job is a transaction block, or something outside of any.</summary>
internal sealed record ClientProgram(Reaction Reaction, Packet[][] Jobs);
