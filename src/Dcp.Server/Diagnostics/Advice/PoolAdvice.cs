using Dcp.Server.Config;
using Dcp.Server.Session;
using Dcp.Server.Telemetry;

namespace Dcp.Server.Diagnostics;

/// <summary>The pool mode and size that follow from one pool's traffic.</summary>
/// <param name="Size">Null if the pool should keep its size.</param>
/// <param name="Reason">Sentences on how the mode and the size came about.</param>
internal sealed record PoolAdvice(PoolMode Mode, int? Size, string Reason)
{
    /// <summary>Fewer transactions than this say too little to shrink a pool.</summary>
    internal const int MinTransactions = 1000;

    /// <summary>With one server, a single slow transaction would stop all others.</summary>
    private const int MinSize = 2;

    /// <summary>Fewer concurrent transactions than this hardly slow each other down.</summary>
    private const int MinContendingCount = 8;

    /// <param name="settings">The pool's present settings.</param>
    /// <param name="meetsLimit">An application uses state that transaction pooling cannot keep.</param>
    /// <param name="missesClients">dcp does not see the statements of some clients.</param>
    internal static PoolAdvice For(
        Concurrency traffic,
        PoolerSettings settings,
        bool meetsLimit,
        bool missesClients = false
    )
    {
        var isSession = settings.PoolMode == PoolMode.Session;
        if (isSession && meetsLimit)
            return new(PoolMode.Session, null, "Keep session pooling while an application meets a limit.");

        var mode = isSession ? PoolMode.Transaction : settings.PoolMode;
        if (settings.AutoSizeBounds is not null)
            return new(mode, null, "The pool keeps its automatic size.");

        // A percentile would miss a few long transactions, such as a nightly job's. A pinned client's own transactions
        // count twice, so the sum can exceed the number of clients. Pins must still leave a server for a new client.
        var (running, pinned, clients) = (traffic.PeakTransactions, traffic.Pinned.Peak, traffic.Clients.Peak);
        var demand = (int)Math.Max(Math.Min(running + pinned, clients), pinned + 1);
        var fitsToday = settings.PoolSize == 0 || demand <= settings.PoolSize;
        if (fitsToday && missesClients)
            return new(
                mode,
                null,
                "The pool keeps its size, because dcp cannot observe some clients from before a takeover."
            );
        if (fitsToday && settings.LimitScope == LimitScope.Cluster)
            return new(mode, null, "The pool keeps its size, which it shares with the other nodes.");
        if (fitsToday && traffic.TransactionCount < MinTransactions)
            return new(
                mode,
                null,
                $"The pool keeps its size, because a smaller one needs {MinTransactions} transactions."
            );

        var size = Math.Max(demand, Math.Max(MinSize, settings.MinPoolSize));
        var reason =
            $"A pool of {size} serves {Plural.Format(clients, "client")}: "
            + $"{Plural.Format(running, "concurrent transaction")} at the peak"
            + (pinned > 0 ? $" and up to {Plural.Format(pinned, "pinned client")}." : ".");
        if (settings.PoolSize > 0 && size > settings.PoolSize)
            reason +=
                $" That is more than today's {settings.PoolSize}: check max_connections, or avoid the pins first.";
        else if (settings.PoolSize > 0 && (isSession ? clients > settings.PoolSize : running >= settings.PoolSize))
            reason += $" Today's pool of {settings.PoolSize} was full, so the demand may be higher.";

        // Clients that never pause always run together, however few of them the database can serve well.
        var median = traffic.GetPercentile(50);
        if (median >= MinContendingCount && median * 4 >= clients * 3)
            reason += " The clients hardly paused, so a smaller pool may be faster. Try pool_size=auto.";
        return new(mode, size, reason);
    }
}
