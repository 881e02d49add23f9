using System.Globalization;
using System.Text.Json;

namespace Dcp.Lab.Drill;

/// <summary>
/// Implements <c>dcp lab probe</c>, which runs all clients of a drill in the client host. Reads one command per line:
/// <c>begin CONNECT TRANSACTION</c> (the clients' timeouts in ms), <c>report</c> or <c>count</c> (a report that
/// includes lost rows). Responds to each with one line, and exits at the end of its input.
/// </summary>
internal sealed class ProbeProgram(TextReader input, TextWriter output, TimeProvider clock)
{
    private readonly ConnectProbe _connects = new(clock);
    private readonly TransactionProbe _transactions = new(clock);
    private readonly VipMonitor _vipMonitor = new(clock);

    internal async Task RunAsync()
    {
        using CancellationTokenSource end = new();
        await TransactionProbe.PrepareAsync(end.Token);
        Task[] work =
        [
            _connects.RunAsync(end.Token),
            _transactions.RunAsync(end.Token),
            _vipMonitor.RunAsync(end.Token),
        ];
        await output.WriteLineAsync("ready");
        await output.FlushAsync();
        while (await input.ReadLineAsync() is { } line)
        {
            if (work.FirstOrDefault(task => task.IsFaulted) is { } failed)
                await failed;
            if (line.Split(' ') is ["begin", var connectTimeout, var transactionTimeout])
                Begin(ParseMilliseconds(connectTimeout), ParseMilliseconds(transactionTimeout));
            var lost = line == "count" ? await _transactions.CountLostAsync(end.Token) : null;
            await output.WriteLineAsync(
                JsonSerializer.Serialize(CreateReport(lost), ProbeReportJson.Default.ProbeReport)
            );
            await output.FlushAsync();
        }

        await end.CancelAsync();
        await Task.WhenAll(work).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    private void Begin(TimeSpan connectTimeout, TimeSpan transactionTimeout)
    {
        _connects.Begin(connectTimeout);
        _transactions.Begin(transactionTimeout);
        _vipMonitor.Begin();
    }

    private static TimeSpan ParseMilliseconds(string text) =>
        TimeSpan.FromMilliseconds(int.Parse(text, CultureInfo.InvariantCulture));

    private ProbeReport CreateReport(int? lost) =>
        new()
        {
            Now = clock.GetTimestamp(),
            LastSuccess = _connects.LastSuccess,
            Successes = _connects.Successes,
            Failures = _connects.Failures,
            LongestGapMs = _connects.MaxGap.TotalMilliseconds,
            TakenOverAt = _vipMonitor.TakenOverAt,
            DoubleAnswers = _vipMonitor.DuplicateReplies,
            Committed = _transactions.Committed,
            TransactionsFailed = _transactions.Failed,
            TransactionsInDoubt = _transactions.InDoubt,
            Restarted = _transactions.Restarted,
            RowsLost = lost,
            LastError = _connects.LastError ?? _transactions.LastError,
        };
}
