using Dcp.Net;
using Dcp.Server.QueryStats;

namespace Dcp.Server.Admin;

/// <summary>A statement with its calls in the last hour.</summary>
/// <param name="clock">A reactor, whose clock the stats are from.</param>
/// <param name="database">Null for the statements that are not listed.</param>
internal sealed class StatementRow(Reactor clock, string? database, string? user, string text)
{
    internal string? Database => database;

    internal string? User => user;

    internal string Text => text;

    internal required CallStats Stats { get; init; }

    internal TimeSpan Total => Time(Stats.TotalTime);

    internal TimeSpan Mean => Stats.Calls == 0 ? TimeSpan.Zero : Total / Stats.Calls;

    internal TimeSpan Max => Time(Stats.MaxTime);

    internal TimeSpan WaitTime => Time(Stats.WaitTime);

    internal TimeSpan DatabaseTime => Time(Stats.DatabaseTime);

    internal TimeSpan SendTime => Time(Stats.SendTime);

    private TimeSpan Time(long ticks) => clock.Elapsed(0, ticks);
}
