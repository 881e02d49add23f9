using Dcp.Server.Config;
using Dcp.Server.Pools;
using Dcp.Server.Telemetry;
using Dcp.Tests.Sampling;
using Dcp.Tests.Simulation;

namespace Dcp.Tests.Pools;

/// <summary>Runs of a password command, and the logins that get its result.</summary>
public sealed class PasswordCacheTests
{
    private static readonly PasswordSource s_source = new()
    {
        Command = "print",
        Lifetime = TimeSpan.FromSeconds(100),
        Timeout = TimeSpan.FromSeconds(3),
    };

    private readonly ManualTime _clock = new();
    private readonly LogLines _logLines = new();
    private readonly PoolerLog _log;
    private readonly PasswordCache _cache;
    private readonly Lock _lock = new();
    private readonly Queue<TaskCompletionSource<PasswordResult>> _pendingRuns = [];
    private readonly SemaphoreSlim _runStarted = new(0);

    public PasswordCacheTests()
    {
        _log = new(_logLines, () => new LogSwitches(true, true, true));
        _cache = new(_clock, _log, RunFakeCommand);
    }

    [Fact]
    public async Task A_failed_run_is_a_warning_until_a_login_fails_for_it()
    {
        await FillCacheAsync("old");
        _clock.Advance(76);
        Assert.Equal("old", (await GetPasswordAsync()).Password);
        await FailRunAsync();
        while (_log.Problems.Current is [])
            await Task.Yield();
        Assert.Equal(Severity.Warning, Assert.Single(_log.Problems.Current).Severity);

        _clock.Advance(25);
        var login = GetPasswordAsync();
        await FailRunAsync();
        Assert.Null((await login).Password);
        Assert.Equal(Severity.Critical, Assert.Single(_log.Problems.Current).Severity);
    }

    [Fact]
    public async Task One_run_serves_all_logins_that_wait_for_it()
    {
        var loginTasks = Enumerable.Range(0, 100).Select(_ => GetPasswordAsync()).ToArray();
        var otherHostTask = GetPasswordAsync("another host");
        await CompleteRunAsync("first");
        await CompleteRunAsync("second");

        var results = await Task.WhenAll(loginTasks);
        Assert.Single(results.Distinct());
        Assert.NotEqual(results[0], await otherHostTask);
        Assert.Equal(0, _runStarted.CurrentCount);
    }

    [Fact]
    public async Task A_password_is_renewed_before_it_expires_and_no_login_waits()
    {
        await FillCacheAsync("old");
        _clock.Advance(74);
        Assert.Equal("old", (await GetPasswordAsync()).Password);
        Assert.Equal(0, _runStarted.CurrentCount);

        _clock.Advance(2);
        Assert.Equal("old", (await GetPasswordAsync()).Password);
        await CompleteRunAsync("new");
        await WaitForPasswordAsync("new");
    }

    [Fact]
    public async Task An_expired_password_is_not_used_again()
    {
        await FillCacheAsync("old");
        _clock.Advance(101);
        var passwordTask = GetPasswordAsync();
        Assert.False(passwordTask.IsCompleted);
        await CompleteRunAsync("new");
        Assert.Equal("new", (await passwordTask).Password);
    }

    [Fact]
    public async Task A_password_that_the_database_rejects_is_replaced_at_once()
    {
        await FillCacheAsync("old");
        var passwordTask = GetPasswordAsync(rejectedPassword: "old");
        await CompleteRunAsync("new");
        Assert.Equal("new", (await passwordTask).Password);

        // A later rejection of the old password starts no run, because it has already been replaced.
        Assert.Equal("new", (await GetPasswordAsync(rejectedPassword: "old")).Password);
        Assert.Equal(0, _runStarted.CurrentCount);
    }

    [Fact]
    public async Task A_failed_renewal_leaves_the_old_password_and_is_repeated_after_a_pause()
    {
        await FillCacheAsync("old");
        _clock.Advance(80);
        _ = GetPasswordAsync();
        await FailRunAsync();
        await WaitUntilLoggedAsync("could not refresh the password for app/app: print failed: no network");
        Assert.Equal("old", (await GetPasswordAsync()).Password);
        Assert.Equal(0, _runStarted.CurrentCount);

        _clock.Advance(11);
        Assert.Equal("old", (await GetPasswordAsync()).Password);
        await CompleteRunAsync("new");
        await WaitForPasswordAsync("new");
        await WaitUntilLoggedAsync("the password for app/app was refreshed");
    }

    [Fact]
    public async Task Without_any_password_each_login_learns_why_and_the_log_reports_it_once()
    {
        for (var i = 0; i < 3; i++)
        {
            var passwordTask = GetPasswordAsync();
            await FailRunAsync();
            Assert.Equal("print failed", (await passwordTask).ClientMessage);
        }

        Assert.Equal(1, _logLines.Count("could not refresh the password"));
    }

    [Fact]
    public async Task After_a_fault_the_next_login_tries_again()
    {
        var passwordTask = GetPasswordAsync();
        await _runStarted.WaitAsync(TestContext.Current.CancellationToken);
        lock (_lock)
            _pendingRuns.Dequeue().SetException(new IOException("no pipe"));
        Assert.Equal("print could not be run: no pipe", (await passwordTask).LogMessage);

        await FillCacheAsync("new");
    }

    [Fact]
    public async Task A_program_that_ends_at_once_runs_again_when_its_password_expires()
    {
        var runCount = 0;
        PasswordCache cache = new(_clock, new PoolerLog(_logLines, () => new LogSwitches(true, true, true)), (_, _) =>
            Task.FromResult(new PasswordResult($"{Interlocked.Increment(ref runCount)}"))
        );
        for (var i = 1; i < 20_000; i++)
        {
            Assert.Equal($"{i}", (await cache.GetAsync(s_source, ["print"], "app/app")).Password);
            _clock.Advance(101);
        }
    }

    private async Task FillCacheAsync(string password)
    {
        var passwordTask = GetPasswordAsync();
        await CompleteRunAsync(password);
        Assert.Equal(password, (await passwordTask).Password);
    }

    private Task<PasswordResult> GetPasswordAsync(string host = "host", string? rejectedPassword = null) =>
        _cache.GetAsync(s_source, ["print", host], "app/app", rejectedPassword);

    private Task<PasswordResult> RunFakeCommand(IReadOnlyList<string> words, TimeSpan timeout)
    {
        Assert.Equal(s_source.Timeout, timeout);
        TaskCompletionSource<PasswordResult> result = new(TaskCreationOptions.RunContinuationsAsynchronously);
        lock (_lock)
            _pendingRuns.Enqueue(result);
        _runStarted.Release();
        return result.Task;
    }

    private Task CompleteRunAsync(string password) => EndRunAsync(new PasswordResult(password));

    private Task FailRunAsync() => EndRunAsync(PasswordResult.Failed("print failed", "no network"));

    private async Task EndRunAsync(PasswordResult result)
    {
        await _runStarted.WaitAsync(TestContext.Current.CancellationToken);
        lock (_lock)
            _pendingRuns.Dequeue().SetResult(result);
    }

    /// <summary>The renewal runs on another thread.</summary>
    private async Task WaitForPasswordAsync(string password)
    {
        while ((await GetPasswordAsync()).Password != password)
            await Task.Delay(1, TestContext.Current.CancellationToken);
    }

    private async Task WaitUntilLoggedAsync(string text)
    {
        while (_logLines.Count(text) == 0)
            await Task.Delay(1, TestContext.Current.CancellationToken);
    }
}
