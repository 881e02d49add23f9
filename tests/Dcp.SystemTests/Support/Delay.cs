namespace Dcp.SystemTests.Support;

/// <summary>
/// The reasons for which a test may sleep. Waiting for something to happen is not one of them: use
/// <see cref="Eventually"/>. A test must also pass if a delay takes much longer than requested.
/// </summary>
internal static class Delay
{
    /// <summary>Slows down a loop that generates load or takes samples.</summary>
    internal static Task PaceAsync(double milliseconds) => SleepAsync(TimeSpan.FromMilliseconds(milliseconds));

    /// <summary>
    /// Lets time pass because the test is about that time: a fault lasts, a peer is slow, or a timer nears its end.
    /// </summary>
    internal static Task ElapseAsync(TimeSpan duration) => SleepAsync(duration);

    /// <inheritdoc cref="ElapseAsync(TimeSpan)"/>
    internal static Task ElapseAsync(double milliseconds) => SleepAsync(TimeSpan.FromMilliseconds(milliseconds));

    private static Task SleepAsync(TimeSpan duration) => Task.Delay(duration, TestContext.Current.CancellationToken);
}
