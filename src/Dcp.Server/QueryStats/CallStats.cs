namespace Dcp.Server.QueryStats;

/// <summary>Calls of a statement, and the time that they took in ticks of the clock.</summary>
internal record struct CallStats
{
    internal long Calls;
    internal long Errors;

    /// <summary>Rows that were returned or changed.</summary>
    internal long Rows;

    /// <summary>Time until the clients had a server.</summary>
    internal long WaitTicks;
    internal long DatabaseTicks;

    /// <summary>Time spent waiting for clients to receive the responses.</summary>
    internal long SendTicks;

    /// <summary>The longest call, with all three parts.</summary>
    internal long MaxTicks;

    internal readonly long TotalTicks => WaitTicks + DatabaseTicks + SendTicks;

    internal void Add(in CallStats other)
    {
        Calls += other.Calls;
        Errors += other.Errors;
        Rows += other.Rows;
        WaitTicks += other.WaitTicks;
        DatabaseTicks += other.DatabaseTicks;
        SendTicks += other.SendTicks;
        MaxTicks = Math.Max(MaxTicks, other.MaxTicks);
    }
}
