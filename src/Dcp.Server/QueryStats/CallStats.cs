namespace Dcp.Server.QueryStats;

/// <summary>Calls of a statement, and the time that they took in ticks of the clock.</summary>
internal record struct CallStats
{
    internal long Calls;
    internal long Errors;

    /// <summary>Rows that were returned or changed.</summary>
    internal long Rows;

    /// <summary>Time until the clients had a server.</summary>
    internal long WaitTime;
    internal long DatabaseTime;

    /// <summary>Time spent waiting for clients to receive the responses.</summary>
    internal long SendTime;

    /// <summary>The longest call, with all three parts.</summary>
    internal long MaxTime;

    internal readonly long TotalTime => WaitTime + DatabaseTime + SendTime;

    internal void Add(in CallStats other)
    {
        Calls += other.Calls;
        Errors += other.Errors;
        Rows += other.Rows;
        WaitTime += other.WaitTime;
        DatabaseTime += other.DatabaseTime;
        SendTime += other.SendTime;
        MaxTime = Math.Max(MaxTime, other.MaxTime);
    }
}
