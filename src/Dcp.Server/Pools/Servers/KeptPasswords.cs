using Dcp.Server.Config;
using Dcp.Server.Metrics;

namespace Dcp.Server.Pools;

/// <summary>
/// Passwords that programs have printed, kept until they expire. One run serves all logins that wait for it. The next
/// password is requested before the old one expires, so that no login waits. Any thread; blocks none.
/// </summary>
/// <param name="run">Runs a program with a time limit (<see cref="PasswordCommand.RunAsync"/>).</param>
internal sealed class KeptPasswords(
    TimeProvider clock,
    PoolerLog log,
    Func<IReadOnlyList<string>, TimeSpan, Task<PasswordAnswer>> run
)
{
    /// <summary>The part of its lifetime after which a password is renewed.</summary>
    private const double Fresh = 0.75;

    /// <summary>Limit of remembered commands: there may be one for each user.</summary>
    private const int Most = 10_000;

    /// <summary>Time until the next attempt after a failed renewal, while the old password is valid.</summary>
    private static readonly TimeSpan s_pause = TimeSpan.FromSeconds(10);

    private readonly Lock _gate = new();
    private readonly Dictionary<string, Kept> _all = new(StringComparer.Ordinal);

    /// <param name="words">The program and its arguments.</param>
    /// <param name="subject">The database and user, for the log.</param>
    /// <param name="refused">A password that the database has refused; null: any is accepted.</param>
    internal Task<PasswordAnswer> GetAsync(
        PasswordSource source,
        IReadOnlyList<string> words,
        string subject,
        string? refused = null
    )
    {
        var key = string.Join('\0', words);
        lock (_gate)
        {
            if (!_all.TryGetValue(key, out var kept))
            {
                MakeRoom();
                _all[key] = kept = new Kept();
            }

            var now = clock.GetTimestamp();
            var age = clock.GetElapsedTime(kept.At, now);
            var isGood = kept.Answer is { Password: { } password } && password != refused && age < source.Lifetime;
            var isDue =
                age >= source.Lifetime * Fresh
                && (kept.FailedAt is not { } failed || clock.GetElapsedTime(failed, now) >= s_pause);
            // On another thread, because UnderWay must be set before the end of the run removes it.
            if (!isGood || isDue)
                kept.UnderWay ??= Task.Run(() => RenewAsync(kept, words, source.Limit, subject));
            return isGood ? Task.FromResult(kept.Answer!) : kept.UnderWay!;
        }
    }

    private async Task<PasswordAnswer> RenewAsync(
        Kept kept,
        IReadOnlyList<string> words,
        TimeSpan limit,
        string subject
    )
    {
        var answer = await AskAsync(words, limit).ConfigureAwait(false);
        lock (_gate)
        {
            kept.UnderWay = null;
            var now = clock.GetTimestamp();
            kept.FailedAt = answer.Password is null ? now : null;
            if (answer.Password is not null)
                (kept.Answer, kept.At) = (answer, now);
        }

        if (answer.Password is null)
        {
            var text = $"could not refresh the password for {subject}: {answer.Detail}";
            if (log.Problems.Add(ProblemKind.Password, subject, text))
                log.Warn(text);
        }
        else if (log.Problems.End(ProblemKind.Password, subject))
        {
            log.Note($"the password for {subject} was refreshed");
        }

        return answer;
    }

    /// <summary>Runs the program. Any fault is an answer.</summary>
    private async Task<PasswordAnswer> AskAsync(IReadOnlyList<string> words, TimeSpan limit)
    {
        try
        {
            return await run(words, limit).ConfigureAwait(false);
        }
        catch (Exception exception)
        {
            return PasswordAnswer.Failed($"{Path.GetFileName(words[0])} could not be run", exception.Message);
        }
    }

    /// <summary>Forgets the oldest passwords if there are too many. Under the gate.</summary>
    private void MakeRoom()
    {
        if (_all.Count < Most)
            return;
        var oldest = _all.Where(entry => entry.Value.UnderWay is null)
            .OrderBy(entry => entry.Value.At)
            .Take(Most / 10)
            .Select(entry => entry.Key);
        foreach (var key in oldest.ToArray())
            _all.Remove(key);
    }

    private sealed class Kept
    {
        internal PasswordAnswer? Answer { get; set; }

        /// <summary>The time of the answer.</summary>
        internal long At { get; set; }

        /// <summary>The time of the last run, if it failed.</summary>
        internal long? FailedAt { get; set; }

        internal Task<PasswordAnswer>? UnderWay { get; set; }
    }
}
