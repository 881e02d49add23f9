using System.Collections;
using System.Diagnostics;
using System.Runtime.CompilerServices;
using Dcp.Client;

namespace Dcp.SystemTests.Support;

/// <summary>
/// Polls until a condition holds, and fails the test at a deadline. Exceptions from the condition are not retried.
/// </summary>
/// <remarks>
/// In each method, <c>details</c> adds text to the failure, such as a log. <c>seconds</c> is the deadline: it only
/// ends a test that would hang, so it must be generous.
/// </remarks>
internal static class Eventually
{
    private const int DefaultTimeoutSeconds = 60;

    internal static Task TrueAsync(
        Func<bool> condition,
        Func<string>? details = null,
        int seconds = DefaultTimeoutSeconds,
        [CallerArgumentExpression(nameof(condition))] string source = ""
    ) => TrueAsync(() => Task.FromResult(condition()), details, seconds, source);

    internal static async Task TrueAsync(
        Func<Task<bool>> condition,
        Func<string>? details = null,
        int seconds = DefaultTimeoutSeconds,
        [CallerArgumentExpression(nameof(condition))] string source = ""
    )
    {
        var startedAt = Stopwatch.GetTimestamp();
        while (true)
        {
            var elapsedBeforeAttempt = Stopwatch.GetElapsedTime(startedAt);
            if (await condition())
                return;

            // Only an attempt that began after the deadline counts: a stalled test process must not fail the test.
            if (elapsedBeforeAttempt.TotalSeconds >= seconds)
                Assert.Fail($"Still false after {seconds} s: {source}\n{details?.Invoke()}");
            await Task.Delay(
                GetPause(elapsedBeforeAttempt, Stopwatch.GetElapsedTime(startedAt)),
                TestContext.Current.CancellationToken
            );
        }
    }

    /// <returns>The first value that meets the condition.</returns>
    internal static async Task<T> MatchAsync<T>(
        Func<Task<T>> read,
        Predicate<T> condition,
        Func<string>? details = null,
        int seconds = DefaultTimeoutSeconds,
        [CallerArgumentExpression(nameof(condition))] string source = ""
    )
    {
        T lastValue = default!;
        await TrueAsync(
            async () => condition(lastValue = await read()),
            () => $"Last value: {Format(lastValue)}\n{details?.Invoke()}",
            seconds,
            source
        );
        return lastValue;
    }

    internal static Task EqualAsync<T>(
        T expected,
        Func<Task<T>> read,
        Func<string>? details = null,
        int seconds = DefaultTimeoutSeconds,
        [CallerArgumentExpression(nameof(read))] string source = ""
    ) => MatchAsync(read, actual => Equals(expected, actual), details, seconds, $"{source} == {expected}");

    /// <summary>Waits until the task has completed, in any way, or the condition holds.</summary>
    internal static Task CompletedOrTrueAsync(
        Task task,
        Func<Task<bool>> condition,
        [CallerArgumentExpression(nameof(condition))] string source = ""
    ) =>
        TrueAsync(
            async () =>
                await task.CompletesWithinAsync(TimeSpan.FromMilliseconds(2), TimeProvider.System) || await condition(),
            source: source
        );

    private static string Format(object? value) =>
        value is IEnumerable items and not string ? string.Join(", ", items.Cast<object>()) : $"{value}";

    /// <summary>Grows with the wait and with the last attempt's duration, so that polling uses little CPU.</summary>
    private static TimeSpan GetPause(TimeSpan beforeAttempt, TimeSpan afterAttempt) =>
        TimeSpan.FromMilliseconds(
            Math.Max(
                Math.Clamp(afterAttempt.TotalMilliseconds / 4, 5, 100),
                Math.Min((afterAttempt - beforeAttempt).TotalMilliseconds, 500)
            )
        );
}
