using System.Net.Sockets;
using Dcp.Server.Pools;

namespace Dcp.Server.Takeover;

/// <summary>Makes the old process keep to its share of the limits. One caller at a time.</summary>
/// <param name="sendShares">Sends <see cref="TransferKind.Shares"/>; null if the old process ignores them.</param>
/// <param name="defaultPoolSize">The old process's own default_pool_size.</param>
internal sealed class OldProcessLimiter(
    IOldProcessConsole console,
    Action<byte[]>? sendShares,
    string defaultPoolSize,
    TimeProvider clock
)
{
    private static readonly TimeSpan s_shortIdleTimeout = TimeSpan.FromMilliseconds(100);

    /// <summary>Each SET makes the old process apply its whole configuration again.</summary>
    private static readonly TimeSpan s_resizeInterval = TimeSpan.FromSeconds(1);

    private byte[] _sentShares = [];
    private TimeSpan? _idleTimeout;
    private int? _poolSize;
    private long _resizedAt;

    /// <summary>Makes the old process close its idle servers, or keep them for as long as this process would.</summary>
    internal async Task SetIdleTimeoutAsync(PoolSet pools, bool isContended)
    {
        var timeout = isContended ? s_shortIdleTimeout : pools.Registry.Settings.ServerIdleTimeout;
        if (timeout == _idleTimeout)
            return;
        _idleTimeout = timeout;
        await console.TryRunAsync($"SET server_idle_timeout = '{timeout.TotalSeconds}'");
    }

    /// <param name="pools">The old process's own pools, each with its share if it has one.</param>
    internal async Task SendSharesAsync(Dictionary<Pool, OldShare> shares, IEnumerable<(OldPool, OldShare?)> pools)
    {
        if (sendShares is null)
        {
            await SetDefaultPoolSizeAsync(GetDefaultPoolSize([.. pools]));
            return;
        }

        var body = ShareTransfer.Capture(shares).Written.ToArray();
        try
        {
            if (!body.AsSpan().SequenceEqual(_sentShares))
                sendShares(_sentShares = body);
        }
        catch (SocketException exception)
        {
            throw new IOException(exception.Message, exception);
        }
    }

    /// <summary>
    /// Versions up to 0.5.0 have only one size for all pools, so it must be the largest that any of them needs. Null if
    /// no pool asks for more than its share.
    /// </summary>
    internal static int? GetDefaultPoolSize((OldPool Pool, OldShare? Share)[] pools) =>
        pools.Any(old => old.Share is { } share && share.Demand > Math.Max(1, share.Fair))
            ? pools.Max(old =>
                old.Pool.PinnedInSize
                + (old.Share is { } share ? Math.Clamp(share.Fair, 1, share.Demand + 1) : old.Pool.Servers.Demand + 1)
            )
            : null;

    private async Task SetDefaultPoolSizeAsync(int? size)
    {
        if (int.TryParse(defaultPoolSize, out var configured) && configured > 0 && size >= configured)
            size = null;
        if (size == _poolSize || clock.GetElapsedTime(_resizedAt) < s_resizeInterval)
            return;
        (_poolSize, _resizedAt) = (size, clock.GetTimestamp());
        await console.TryRunAsync($"SET default_pool_size = '{(size is null ? defaultPoolSize : $"{size}")}'");
    }
}
