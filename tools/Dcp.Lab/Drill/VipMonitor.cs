using System.Net;
using Dcp.Cluster.Agents;

namespace Dcp.Lab.Drill;

/// <summary>
/// Repeatedly sends ARP requests for the VIP. Each request reaches every host, so two replies to one request mean that
/// two hosts hold the address. Any thread.
/// </summary>
internal sealed class VipMonitor(IPAddress vip, string device, TimeProvider clock)
{
    private static readonly TimeSpan s_interval = TimeSpan.FromMilliseconds(20);

    private volatile string? _holderMac;
    private string? _initialMac;
    private long _takenOverAt;
    private int _duplicateReplies;

    internal long TakenOverAt => Volatile.Read(ref _takenOverAt);

    internal int DuplicateReplies => Volatile.Read(ref _duplicateReplies);

    internal void BeginMeasurement()
    {
        _initialMac = _holderMac;
        Volatile.Write(ref _takenOverAt, 0);
        Volatile.Write(ref _duplicateReplies, 0);
    }

    internal async Task RunAsync(CancellationToken cancellation)
    {
        using Arp arp = new(device);
        using PeriodicTimer timer = new(s_interval, clock);
        while (await timer.WaitForNextTickAsync(cancellation))
        {
            var replyMacs = arp.ReadReplies(vip).Distinct().ToList();
            if (replyMacs.Count > 1)
                Interlocked.Increment(ref _duplicateReplies);
            foreach (var mac in replyMacs)
            {
                _holderMac = mac;
                if (_initialMac is { } initialMac && mac != initialMac && TakenOverAt == 0)
                    Volatile.Write(ref _takenOverAt, clock.GetTimestamp());
            }

            arp.SendRequest(vip);
        }
    }
}
