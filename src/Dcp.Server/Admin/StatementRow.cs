using Dcp.Net;
using Dcp.Server.QueryStats;

namespace Dcp.Server.Admin;

/// <summary>A statement with its calls in the last hour.</summary>
/// <param name="reactor">A reactor, whose clock the stats are from.</param>
/// <param name="database">Null for the statements that are not listed.</param>
internal sealed class StatementRow(Reactor reactor, string? database, string? user, string text)
{
    internal string? Database => database;

    internal string? User => user;

    internal string Text => text;

    internal required CallStats Stats { get; init; }

    internal TimeSpan TotalTime => ToDuration(Stats.TotalTicks);

    internal TimeSpan MeanTime => Stats.Calls == 0 ? TimeSpan.Zero : TotalTime / Stats.Calls;

    internal TimeSpan MaxTime => ToDuration(Stats.MaxTicks);

    internal TimeSpan WaitTime => ToDuration(Stats.WaitTicks);

    internal TimeSpan DatabaseTime => ToDuration(Stats.DatabaseTicks);

    internal TimeSpan SendTime => ToDuration(Stats.SendTicks);

    private TimeSpan ToDuration(long ticks) => reactor.Elapsed(0, ticks);
}
