using System.Net.Sockets;
using Dcp.Server.Pools;

namespace Dcp.Server.Takeover;

/// <summary>Makes the old process keep to its share of the limits. One caller at a time.</summary>
/// <param name="sendShares">Sends <see cref="TransferKind.Shares"/>.</param>
internal sealed class OldProcessLimiter(IOldProcessConsole console, Action<byte[]> sendShares)
{
    private static readonly TimeSpan s_shortIdleTimeout = TimeSpan.FromMilliseconds(100);

    private byte[] _sentShares = [];
    private TimeSpan? _idleTimeout;

    /// <summary>Makes the old process close its idle servers, or keep them for as long as this process would.</summary>
    internal async Task SetIdleTimeoutAsync(PoolSet pools, bool isContended)
    {
        var timeout = isContended ? s_shortIdleTimeout : pools.Registry.Settings.ServerIdleTimeout;
        if (timeout == _idleTimeout)
            return;
        _idleTimeout = timeout;
        await console.TryRunAsync($"SET server_idle_timeout = '{timeout.TotalSeconds}'");
    }

    internal void SendShares(Dictionary<Pool, OldShare> shares)
    {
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
}
