using Dcp.Server.Diagnostics;
using Dcp.Server.Telemetry;

namespace Dcp.Server.Admin.Shows;

/// <summary>A table of the advice that follows from observe_traffic.</summary>
internal abstract class AdviceTableShow<TRow>(string name, Table<TRow> table) : ApplicationTableShow<TRow>(name, table)
{
    private protected static Task<ApplicationAdvice[]> AdviseAsync(ConsoleContext context)
    {
        NoticeIfOff(context, "there is no advice");
        return Advisor.AdviseAsync(context.Host, context.IsAdmin);
    }
}

/// <summary>Each application's traffic, and the configuration that follows from it.</summary>
internal sealed class AdviceShow() : AdviceTableShow<ApplicationAdvice>("ADVICE", Table)
{
    internal static readonly Table<ApplicationAdvice> Table =
    [
        .. ApplicationName(a => a.Application),
        Int8("seconds", "time since observing began", a => WholeSeconds(a.ObservedFor)).Json(),
        Int8("transactions", "transactions observed", a => a.Application.Concurrency.TransactionCount).Json(),
        Int4("clients", "peak of clients", a => a.Application.Concurrency.Clients.Peak).Json(),
        Int4("concurrent_peak", "peak of concurrent transactions", a => a.Application.Concurrency.PeakTransactions)
            .Json(),
        Int4("concurrent_p99", "their 99th percentile", a => a.Application.Concurrency.GetPercentile(99)).Json(),
        Int4("pinned", "peak of clients that would be pinned", a => a.Application.Concurrency.Pinned.Peak).Json(),
        Int8("longest_pin_ms", "longest such pin", a => (long)a.LongestPin.TotalMilliseconds).Json(),
        Int4("pool_size", "size for its pool; NULL to keep it", a => a.Size).Json(),
        Text("reason", "basis of the mode and size", a => a.Reason).Json(),
        Text("section", "section for `line`", _ => "databases").Json(),
        Text("line", "line for the configuration", a => a.Line).Json(),
        Text("global_line", "line for `[pgbouncer]`, if any", a => a.GlobalLine).Json(),
        Text("gaps", "traffic that the advice misses", a => a.Gaps).Json(),
        Text("next_steps", "commands that `line` needs besides a reload", a => a.NextSteps).Json(),
        Int8("total_pool_size", "sum over all observed pools; NULL if unlimited", a => a.TotalSize).Json(),
    ];

    private protected override async ValueTask<IEnumerable<ApplicationAdvice>> GetRowsAsync(ConsoleContext context) =>
        await AdviseAsync(context);
}

/// <summary>The session state that each application uses.</summary>
internal sealed class AdviceStateShow() : AdviceTableShow<StateAdvice>("ADVICE_STATE", Table)
{
    internal static readonly Table<StateAdvice> Table =
    [
        .. ApplicationName(s => s.Application),
        Text("state", "kind of state", s => s.Label).Json(),
        Int8("uses", "statements that used it", s => s.Use.Count).Json(),
        Flag("can_leak", "it can reach other clients today", s => s.CanLeak).Json(),
        Text("outcome", "`follow`, `query`, `pin` or `limit`", s => s.OutcomeLabel).Json(),
        Text("detail", "the outcome in words", s => s.Detail).Json(),
        Text("statement", "first such statement, normalized", s => s.Use.Statement.Text).Json(),
        Text("cause", "code that creates the state", s => s.Use.Cause is { } cause ? Printable.Sanitize(cause) : null)
            .Json(),
    ];

    private protected override async ValueTask<IEnumerable<StateAdvice>> GetRowsAsync(ConsoleContext context) =>
        (await AdviseAsync(context)).SelectMany(advice => advice.State);
}
