namespace Dcp.Net.Uring;

/// <summary>The optional features without which io_uring works, but is a worse default than sockets.</summary>
/// <param name="CanLimitReceive">A multishot receive can end after a number of bytes (Linux 6.17).</param>
/// <param name="CanAvoidIoWait">A waiting loop can count as idle (Linux 6.15).</param>
internal readonly record struct UringFeatures(bool CanLimitReceive, bool CanAvoidIoWait)
{
    private const string UnlimitedReceive = "needs more memory and CPU for large messages";
    private const string IoWait = "reports idle time as iowait";

    /// <summary>The price of the missing features, for the log; null if none is missing.</summary>
    internal string? Drawback =>
        (CanLimitReceive, CanAvoidIoWait) switch
        {
            (true, true) => null,
            (true, false) => $"this kernel's io_uring {IoWait}",
            (false, true) => $"this kernel's io_uring {UnlimitedReceive}",
            (false, false) => $"this kernel's io_uring {IoWait}, and {UnlimitedReceive}",
        };
}
