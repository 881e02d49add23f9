using Dcp.Server.Config;
using Dcp.Server.Telemetry;

namespace Dcp.Server.Pools;

/// <summary>
/// Passwords that programs have printed, kept until they expire. One run serves all logins that wait for it. The next
/// password is requested before the old one expires, so that no login waits. Any thread; never blocks.
/// </summary>
/// <param name="runCommand">Runs a program with a time limit (<see cref="PasswordCommand.RunAsync"/>).</param>
internal sealed class PasswordCache(
    TimeProvider clock,
    PoolerLog log,
    Func<IReadOnlyList<string>, TimeSpan, Task<PasswordResult>> runCommand
)
{
    /// <summary>The part of its lifetime after which a password is renewed.</summary>
    private const double RenewalFraction = 0.75;

    /// <summary>Maximum number of remembered commands: there may be one for each user.</summary>
    private const int MaxEntries = 10_000;

    /// <summary>Time until the next attempt after a failed renewal, while the old password is valid.</summary>
    private static readonly TimeSpan s_retryDelay = TimeSpan.FromSeconds(10);

    private readonly Lock _gate = new();
    private readonly Dictionary<string, CachedPassword> _entries = new(StringComparer.Ordinal);

    /// <param name="command">The program and its arguments.</param>
    /// <param name="subject">The database and user, for the log.</param>
    /// <param name="rejectedPassword">A password that the database has rejected; null: any is accepted.</param>
    internal Task<PasswordResult> GetAsync(
        PasswordSource source,
        IReadOnlyList<string> command,
        string subject,
        string? rejectedPassword = null
    )
    {
        var key = string.Join('\0', command);
        lock (_gate)
        {
            if (!_entries.TryGetValue(key, out var cached))
            {
                EvictOldest();
                _entries[key] = cached = new CachedPassword();
            }

            var now = clock.GetTimestamp();
            var age = clock.GetElapsedTime(cached.FetchedAt, now);
            var isValid =
                cached.Result is { Password: { } password } && password != rejectedPassword && age < source.Lifetime;
            var needsRenewal =
                age >= source.Lifetime * RenewalFraction
                && (cached.FailedAt is not { } failedAt || clock.GetElapsedTime(failedAt, now) >= s_retryDelay);
            // On another thread, because RenewalTask must be assigned before the finished task clears it.
            if (!isValid || needsRenewal)
                cached.RenewalTask ??= Task.Run(() => RenewAsync(cached, command, source.Timeout, subject));
            cached.HasWaitingLogin |= !isValid;
            return isValid ? Task.FromResult(cached.Result!) : cached.RenewalTask!;
        }
    }

    private async Task<PasswordResult> RenewAsync(
        CachedPassword cached,
        IReadOnlyList<string> command,
        TimeSpan timeout,
        string subject
    )
    {
        var result = await RunCommandAsync(command, timeout).ConfigureAwait(false);
        Severity severity;
        lock (_gate)
        {
            severity = cached.HasWaitingLogin ? Severity.Critical : Severity.Warning;
            cached.HasWaitingLogin = false;
            cached.RenewalTask = null;
            var now = clock.GetTimestamp();
            cached.FailedAt = result.Password is null ? now : null;
            if (result.Password is not null)
                (cached.Result, cached.FetchedAt) = (result, now);
        }

        if (result.Password is null)
        {
            log.AddProblem(
                new Problem(ProblemKind.Password, severity, subject)
                {
                    Summary = $"could not refresh the password for {subject}: {result.LogMessage}",
                    Evidence = severity == Severity.Warning ? "Logins use the last password until it expires." : "",
                    Remedy = "Run password_command as dcp's user, and fix its error.",
                }
            );
        }
        else if (log.Problems.Resolve(ProblemKind.Password, subject))
        {
            log.Note($"the password for {subject} was refreshed");
        }

        return result;
    }

    /// <summary>Runs the program. Any fault becomes a result.</summary>
    private async Task<PasswordResult> RunCommandAsync(IReadOnlyList<string> command, TimeSpan timeout)
    {
        try
        {
            return await runCommand(command, timeout).ConfigureAwait(false);
        }
        catch (Exception exception)
        {
            return PasswordResult.Failed($"{Path.GetFileName(command[0])} could not be run", exception.Message);
        }
    }

    /// <summary>Forgets the oldest passwords if there are too many. Under the lock.</summary>
    private void EvictOldest()
    {
        if (_entries.Count < MaxEntries)
            return;
        var oldest = _entries
            .Where(entry => entry.Value.RenewalTask is null)
            .OrderBy(entry => entry.Value.FetchedAt)
            .Take(MaxEntries / 10)
            .Select(entry => entry.Key);
        foreach (var key in oldest.ToArray())
            _entries.Remove(key);
    }

    private sealed class CachedPassword
    {
        internal PasswordResult? Result { get; set; }

        /// <summary>The time at which the command returned the password.</summary>
        internal long FetchedAt { get; set; }

        /// <summary>The time of the last run, if it failed.</summary>
        internal long? FailedAt { get; set; }

        internal Task<PasswordResult>? RenewalTask { get; set; }

        /// <summary>A login has no valid password, and fails if the present run does.</summary>
        internal bool HasWaitingLogin { get; set; }
    }
}
