using Dcp.Net;

namespace Dcp.Server.Pools;

/// <summary>
/// Decides how many reads may follow another, and how long they wait for their responses. It only chooses between
/// costs, never between results. One for each pool and reactor.
/// </summary>
/// <remarks>
/// Each follower takes a deposit from a credit, and loses it if its read has to run again. So at most 2.7 % of the
/// reads run twice for long: 6 of 256 because a served follower earns that interest, and 1 of 256 because each leader
/// adds to the credit. A distant pool has few leaders, so its credit also grows with time.
/// </remarks>
internal sealed class PipelineBudget
{
    internal const int MaxFollowers = 15;

    private const int Deposit = 256;
    private const int Interest = 6;

    /// <summary>While reads are too slow to follow each other, one leader in this many gets a follower.</summary>
    private const int ProbeInterval = 256;

    /// <summary>A larger pool's credit would allow too much waste at once.</summary>
    private const int MaxCreditedServers = 64;

    /// <summary>The work that may follow a read on a near host.</summary>
    private static readonly TimeSpan s_minAllowance = TimeSpan.FromMilliseconds(1);

    private static readonly TimeSpan s_minPatience = TimeSpan.FromMilliseconds(4);
    private static readonly TimeSpan s_maxPatience = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan s_minMedian = TimeSpan.FromMicroseconds(20);

    /// <summary>For each such part of the round trip, the credit gains one deposit a second.</summary>
    private static readonly TimeSpan s_refillDistance = TimeSpan.FromMilliseconds(10);

    /// <summary>It begins full.</summary>
    private int _credit = int.MaxValue;
    private int _leaderCount;
    private long _ledAt;

    /// <summary>The running median of the time between two responses.</summary>
    private TimeSpan _interval = TimeSpan.FromMicroseconds(250);

    /// <summary>The running median of a packet's time without the network.</summary>
    private TimeSpan _duration = TimeSpan.FromMilliseconds(1);

    /// <summary>Counts a read that could lead, and returns the number that may follow it.</summary>
    /// <param name="poolSize">0 for no limit.</param>
    internal int AddLeader(int poolSize, TimeSpan roundTrip, Reactor reactor)
    {
        var serverCount = poolSize is > 0 and < MaxCreditedServers ? poolSize : MaxCreditedServers;
        var refill = Deposit * reactor.Elapsed(_ledAt, reactor.Now).TotalSeconds * (roundTrip / s_refillDistance);
        (_credit, _ledAt) = (
            (int)Math.Min(_credit + refill + 1, 2 * serverCount * MaxFollowers * Deposit),
            reactor.Now
        );
        var count = Math.Max(s_minAllowance.Ticks, roundTrip.Ticks / 4) / _interval.Ticks;
        if (count == 0 && ++_leaderCount % ProbeInterval == 0)
            count = 1;

        // Half of the credit stays for the other servers.
        return (int)Math.Min(count, Math.Min(MaxFollowers, ((_credit / Deposit) + 1) / 2));
    }

    /// <summary>The time after which the followers without a response return to the queue.</summary>
    internal TimeSpan GetPatience(TimeSpan roundTrip) =>
        new((2 * roundTrip.Ticks) + Math.Clamp(4 * _duration.Ticks, s_minPatience.Ticks, s_maxPatience.Ticks));

    internal void OnSent(int followerCount) => _credit -= followerCount * Deposit;

    internal void OnServed() => _credit += Deposit + Interest;

    /// <summary>Records a follower whose client no longer wants its read.</summary>
    internal void OnWithdrawn() => _credit += Deposit;

    /// <param name="duration">The packet's time without the network.</param>
    /// <param name="interval">The mean time between its responses; null if it has missed its deadline.</param>
    internal void OnPacketEnded(TimeSpan duration, TimeSpan? interval) =>
        (_duration, _interval) = (Approach(_duration, duration), Approach(_interval, interval ?? TimeSpan.MaxValue));

    /// <summary>Moves one step toward the sample, however far that is, so that a few slow reads count little.</summary>
    private static TimeSpan Approach(TimeSpan median, TimeSpan sample) =>
        new(
            Math.Clamp(
                sample > median ? median.Ticks * 9 / 8 : median.Ticks * 8 / 9,
                s_minMedian.Ticks,
                s_maxPatience.Ticks
            )
        );
}
