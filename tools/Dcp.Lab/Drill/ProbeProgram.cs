using System.Globalization;
using System.Net;
using System.Text.Json;
using Dcp.Client;

namespace Dcp.Lab.Drill;

/// <summary>
/// Implements <c>dcp lab probe</c>, which runs all clients of a drill in the client host. Reads one command per line:
/// <c>begin CONNECT TRANSACTION</c> (the clients' timeouts in ms), <c>report</c> or <c>count PRIMARY</c> (a report that
/// includes the rows missing at that address). Responds to each with one line, and exits at the end of its input.
/// </summary>
/// <param name="port">The port of the VIP that the clients connect to.</param>
internal sealed class ProbeProgram(int port, TextReader input, TextWriter output, TimeProvider clock)
{
    private readonly ConnectProbe _connects = new(CreateSettings(LabPlan.Vip, port), clock);
    private readonly TransactionProbe _transactions = new(CreateSettings(LabPlan.Vip, port), clock);
    private readonly VipMonitor _vipMonitor = new(clock);

    internal async Task RunAsync(string primary)
    {
        using CancellationTokenSource end = new();
        await _transactions.PrepareAsync(CreateDatabaseSettings(primary), end.Token);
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
            var lost = line.Split(' ') is ["count", var address]
                ? await _transactions.CountLostAsync(CreateDatabaseSettings(address), end.Token)
                : null;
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

    private static SimpleQuerySettings CreateDatabaseSettings(string address) =>
        CreateSettings(IPAddress.Parse(address), LabPlan.DatabasePort);

    private static SimpleQuerySettings CreateSettings(IPAddress address, int port) =>
        new(new IPEndPoint(address, port), LabPlan.User, LabPlan.DatabaseName, null, "dcp");

    private static TimeSpan ParseMilliseconds(string text) =>
        TimeSpan.FromMilliseconds(int.Parse(text, CultureInfo.InvariantCulture));

    private ProbeReport CreateReport(int? lost) =>
        new()
        {
            Now = clock.GetTimestamp(),
            LastSuccess = _connects.Successes.LastSuccess,
            LongestGapMs = _connects.Successes.MaxGap.TotalMilliseconds,
            TakenOverAt = _vipMonitor.TakenOverAt,
            DoubleAnswers = _vipMonitor.DuplicateReplies,
            Committed = _transactions.Committed,
            LastCommit = _transactions.Commits.LastSuccess,
            LongestStallMs = _transactions.Commits.MaxGap.TotalMilliseconds,
            Errors = _transactions.Errors,
            RowsLost = lost,
            LastError = _connects.LastError ?? _transactions.LastError,
        };
}
