namespace Dcp.Tests.Net.Conformance;

/// <summary>
/// The system's time, which a test may put forward instead of waiting for a limit. A reactor that sleeps notices when
/// something wakes it.
/// </summary>
public sealed class OffsetTime : TimeProvider
{
    private long _offset;

    public override long TimestampFrequency => System.TimestampFrequency;

    public override long GetTimestamp() => System.GetTimestamp() + Interlocked.Read(ref _offset);

    internal void Advance(TimeSpan time) =>
        Interlocked.Add(ref _offset, (long)(time.TotalSeconds * TimestampFrequency));
}
