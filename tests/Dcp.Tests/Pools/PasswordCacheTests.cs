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
    private readonly LogLines _lines = new();
    private readonly PasswordCache _passwords;
    private readonly Lock _lock = new();
    private readonly Queue<TaskCompletionSource<PasswordResult>> _pendingRuns = [];
    private readonly SemaphoreSlim _runStarted = new(0);

    public PasswordCacheTests() =>
        _passwords = new PasswordCache(_clock, new PoolerLog(_lines, () => new LogSwitches(true, true, true)), Run);

    [Fact]
    public async Task One_run_serves_all_logins_that_wait_for_it()
    {
        var loginTasks = Enumerable.Range(0, 100).Select(_ => Get()).ToArray();
        var other = Get("another host");
        await CompleteRunAsync("first");
        await CompleteRunAsync("second");

        var passwords = await Task.WhenAll(loginTasks);
        Assert.Single(passwords.Distinct());
        Assert.NotEqual(passwords[0], await other);
        Assert.Equal(0, _runStarted.CurrentCount);
    }

    [Fact]
    public async Task A_password_is_renewed_before_it_expires_and_no_login_waits()
    {
        await GetFirstAsync("old");
        _clock.Advance(74);
        Assert.Equal("old", (await Get()).Password);
        Assert.Equal(0, _runStarted.CurrentCount);

        _clock.Advance(2);
        Assert.Equal("old", (await Get()).Password);
        await CompleteRunAsync("new");
        await WaitForPasswordAsync("new");
    }

    [Fact]
    public async Task An_expired_password_is_not_used_again()
    {
        await GetFirstAsync("old");
        _clock.Advance(101);
        var next = Get();
        Assert.False(next.IsCompleted);
        await CompleteRunAsync("new");
        Assert.Equal("new", (await next).Password);
    }

    [Fact]
    public async Task A_password_that_the_database_rejects_is_replaced_at_once()
    {
        await GetFirstAsync("old");
        var next = Get(rejected: "old");
        await CompleteRunAsync("new");
        Assert.Equal("new", (await next).Password);

        // Another login that failed with the old one is late: there is a new one already.
        Assert.Equal("new", (await Get(rejected: "old")).Password);
        Assert.Equal(0, _runStarted.CurrentCount);
    }

    [Fact]
    public async Task A_failed_renewal_leaves_the_old_password_and_is_repeated_after_a_pause()
    {
        await GetFirstAsync("old");
        _clock.Advance(80);
        _ = Get();
        await FailRunAsync();
        await WaitUntilLoggedAsync("could not refresh the password for app/app: print failed: no network");
        Assert.Equal("old", (await Get()).Password);
        Assert.Equal(0, _runStarted.CurrentCount);

        _clock.Advance(11);
        Assert.Equal("old", (await Get()).Password);
        await CompleteRunAsync("new");
        await WaitForPasswordAsync("new");
        await WaitUntilLoggedAsync("the password for app/app was refreshed");
    }

    [Fact]
    public async Task Without_any_password_each_login_learns_why_and_the_log_reports_it_once()
    {
        for (var i = 0; i < 3; i++)
        {
            var login = Get();
            await FailRunAsync();
            Assert.Equal("print failed", (await login).Problem);
        }

        Assert.Equal(1, _lines.Count("could not refresh the password"));
    }

    [Fact]
    public async Task After_a_fault_the_next_login_tries_again()
    {
        var login = Get();
        await _runStarted.WaitAsync(TestContext.Current.CancellationToken);
        lock (_lock)
            _pendingRuns.Dequeue().SetException(new IOException("no pipe"));
        Assert.Equal("print could not be run: no pipe", (await login).Detail);

        await GetFirstAsync("new");
    }

    [Fact]
    public async Task A_program_that_ends_at_once_runs_again_when_its_password_expires()
    {
        var runs = 0;
        PasswordCache passwords = new(_clock, new PoolerLog(_lines, () => new LogSwitches(true, true, true)), (_, _) =>
            Task.FromResult(new PasswordResult($"{Interlocked.Increment(ref runs)}"))
        );
        for (var i = 1; i < 20_000; i++)
        {
            Assert.Equal($"{i}", (await passwords.GetAsync(s_source, ["print"], "app/app")).Password);
            _clock.Advance(101);
        }
    }

    private async Task GetFirstAsync(string password)
    {
        var first = Get();
        await CompleteRunAsync(password);
        Assert.Equal(password, (await first).Password);
    }

    private Task<PasswordResult> Get(string host = "host", string? rejected = null) =>
        _passwords.GetAsync(s_source, ["print", host], "app/app", rejected);

    private Task<PasswordResult> Run(IReadOnlyList<string> words, TimeSpan limit)
    {
        Assert.Equal(s_source.Timeout, limit);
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
        while ((await Get()).Password != password)
            await Task.Delay(1, TestContext.Current.CancellationToken);
    }

    private async Task WaitUntilLoggedAsync(string text)
    {
        while (_lines.Count(text) == 0)
            await Task.Delay(1, TestContext.Current.CancellationToken);
    }
}
