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
    private readonly ConnectProbe _connectProbe = new(CreateSettings(LabPlan.Vip, port), clock);
    private readonly TransactionProbe _transactionProbe = new(CreateSettings(LabPlan.Vip, port), clock);
    private readonly VipMonitor _vipMonitor = new(clock);

    internal async Task RunAsync(string primary)
    {
        using CancellationTokenSource stop = new();
        await _transactionProbe.PrepareAsync(CreateDatabaseSettings(primary), stop.Token);
        Task[] probeTasks =
        [
            _connectProbe.RunAsync(stop.Token),
            _transactionProbe.RunAsync(stop.Token),
            _vipMonitor.RunAsync(stop.Token),
        ];
        await output.WriteLineAsync("ready");
        await output.FlushAsync();
        while (await input.ReadLineAsync() is { } line)
        {
            if (probeTasks.FirstOrDefault(task => task.IsFaulted) is { } failed)
                await failed;
            if (line.Split(' ') is ["begin", var connectTimeout, var transactionTimeout])
                Begin(ParseMilliseconds(connectTimeout), ParseMilliseconds(transactionTimeout));
            var lostRows = line.Split(' ') is ["count", var address]
                ? await _transactionProbe.CountLostAsync(CreateDatabaseSettings(address), stop.Token)
                : null;
            await output.WriteLineAsync(
                JsonSerializer.Serialize(CreateReport(lostRows), ProbeReportJson.Default.ProbeReport)
            );
            await output.FlushAsync();
        }

        await stop.CancelAsync();
        await Task.WhenAll(probeTasks).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    private void Begin(TimeSpan connectTimeout, TimeSpan transactionTimeout)
    {
        _connectProbe.Begin(connectTimeout);
        _transactionProbe.Begin(transactionTimeout);
        _vipMonitor.Begin();
    }

    private static SimpleQuerySettings CreateDatabaseSettings(string address) =>
        CreateSettings(IPAddress.Parse(address), LabPlan.DatabasePort);

    private static SimpleQuerySettings CreateSettings(IPAddress address, int port) =>
        new(new IPEndPoint(address, port), LabPlan.User, LabPlan.DatabaseName, null, "dcp");

    private static TimeSpan ParseMilliseconds(string text) =>
        TimeSpan.FromMilliseconds(int.Parse(text, CultureInfo.InvariantCulture));

    private ProbeReport CreateReport(int? lostRows) =>
        new()
        {
            Now = clock.GetTimestamp(),
            LastSuccess = _connectProbe.Successes.LastSuccess,
            LongestGapMs = _connectProbe.Successes.MaxGap.TotalMilliseconds,
            TakenOverAt = _vipMonitor.TakenOverAt,
            DoubleAnswers = _vipMonitor.DuplicateReplies,
            Committed = _transactionProbe.CommittedCount,
            LastCommit = _transactionProbe.Commits.LastSuccess,
            LongestStallMs = _transactionProbe.Commits.MaxGap.TotalMilliseconds,
            Errors = _transactionProbe.Errors,
            RowsLost = lostRows,
            LastError = _connectProbe.LastError ?? _transactionProbe.LastError,
        };
}
