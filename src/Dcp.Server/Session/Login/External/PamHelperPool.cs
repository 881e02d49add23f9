using System.ComponentModel;
using System.Runtime.InteropServices;
using Dcp.Server.Pools;

namespace Dcp.Server.Session;

/// <summary>
/// The processes that check PAM logins. They start on demand, are reused, and end when they are idle. Any thread;
/// blocks only while a process starts.
/// </summary>
#pragma warning disable CA1001 // It lives as long as the process, and its semaphores have no system handles.
internal sealed class PamHelperPool(int maxHelpers, TimeProvider clock)
#pragma warning restore CA1001
{
    /// <summary>Includes those in the delay after a wrong password, which need no helper.</summary>
    internal const int MaxChecks = 16;

    /// <summary>A helper is replaced after this many checks, because modules may leak memory or files.</summary>
    private const int MaxChecksPerHelper = 1000;

    private const long BytesPerHelper = 16 << 20;

    private static readonly TimeSpan s_idleTimeout = TimeSpan.FromSeconds(10);

    private readonly SemaphoreSlim _checkSlots = new(MaxChecks);
    private readonly SemaphoreSlim _helperSlots = new(maxHelpers);
    private readonly Lock _lock = new();

    /// <summary>The last one is used first, so that those of a burst can end.</summary>
    private readonly List<IdleHelper> _idleHelpers = [];

    internal static PamHelperPool Shared { get; } =
        new(GetMaxHelpers(GC.GetGCMemoryInfo().TotalAvailableMemoryBytes), TimeProvider.System);

    /// <summary>
    /// Helpers must fit into the part of a container's limit that the heap leaves, which is a third of its own size.
    /// There are at least two, so that one slow check does not hold up all logins.
    /// </summary>
    internal static int GetMaxHelpers(long heapLimit) => (int)Math.Clamp(heapLimit / 4 / BytesPerHelper, 2, MaxChecks);

    /// <exception cref="OperationCanceledException">It was canceled while it waited for its turn.</exception>
    internal async Task<PasswordVerdict> CheckAsync(PamRequest request, CancellationToken cancellation)
    {
        await _checkSlots.WaitAsync(cancellation);
        try
        {
            var verdict = await CheckInHelperAsync(request, cancellation);
            await Task.Delay(verdict.Delay, clock, cancellation).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            return verdict;
        }
        finally
        {
            _checkSlots.Release();
        }
    }

    private async Task<PasswordVerdict> CheckInHelperAsync(PamRequest request, CancellationToken cancellation)
    {
        await _helperSlots.WaitAsync(cancellation);
        try
        {
            var helper = await TakeIdleAsync() ?? new PamHelper();
            var verdict = await helper.CheckAsync(request, cancellation);
            if (helper is { IsReady: true, CheckCount: < MaxChecksPerHelper })
                _ = KeepAsync(helper);
            else
                await helper.DisposeAsync();
            return verdict;
        }
        catch (Win32Exception exception)
        {
            var error = Marshal.GetPInvokeErrorMessage(exception.NativeErrorCode);
            return new(VerdictKind.Unverifiable, $"pam: could not start a helper process: {error}");
        }
        finally
        {
            _helperSlots.Release();
        }
    }

    private async Task<PamHelper?> TakeIdleAsync()
    {
        while (true)
        {
            IdleHelper idle;
            lock (_lock)
            {
                if (_idleHelpers.Count == 0)
                    return null;
                idle = _idleHelpers[^1];
                _idleHelpers.RemoveAt(_idleHelpers.Count - 1);
            }

            idle.Taken.SetResult();
            if (idle.Helper.IsReady)
                return idle.Helper;
            await idle.Helper.DisposeAsync();
        }
    }

    /// <summary>Offers a helper to other checks, and ends it unless one takes it in time.</summary>
    private async Task KeepAsync(PamHelper helper)
    {
        IdleHelper idle = new(helper, new TaskCompletionSource());
        lock (_lock)
            _idleHelpers.Add(idle);
        await idle.Taken.Task.WaitAsync(s_idleTimeout, clock).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        lock (_lock)
        {
            if (!_idleHelpers.Remove(idle))
                return;
        }

        await helper.DisposeAsync();
    }

    private sealed record IdleHelper(PamHelper Helper, TaskCompletionSource Taken);
}
