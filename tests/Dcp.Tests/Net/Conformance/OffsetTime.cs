namespace Dcp.Tests.Net.Conformance;

/// <summary>
/// The system's time, which a test can advance instead of waiting for a timeout. A sleeping reactor sees the change
/// only when something wakes it.
/// </summary>
public sealed class OffsetTime : TimeProvider
{
    private long _offsetTicks;

    public override long TimestampFrequency => System.TimestampFrequency;

    public override long GetTimestamp() => System.GetTimestamp() + Interlocked.Read(ref _offsetTicks);

    internal void Advance(TimeSpan time) =>
        Interlocked.Add(ref _offsetTicks, (long)(time.TotalSeconds * TimestampFrequency));
}
