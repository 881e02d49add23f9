namespace Dcp.Server.Pools;

/// <summary>The route of a request, with the reason if it is not a standby. In the order of SHOW READS.</summary>
internal enum RouteReason : byte
{
    Standby,

    /// <summary>To the primary: no standby has all changes that the client has made or seen.</summary>
    ReadYourWrites,

    /// <summary>To the primary: every standby has too much lag, or is unavailable.</summary>
    Lag,

    /// <summary>To the primary: a transaction that is not declared read-only.</summary>
    Transaction,

    /// <summary>To the primary: a read that calls a function that may write, or takes a lock.</summary>
    Function,

    /// <summary>To the primary: the client has requested it.</summary>
    Hint,

    /// <summary>To the primary: a standby has rejected the request.</summary>
    Rejected,

    /// <summary>To the primary: a standby has canceled the request, or its connection was lost.</summary>
    Conflict,

    /// <summary>To the primary: the request is not a read.</summary>
    Write,
}
