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

    internal async Task RunAsync(string primaryAddress)
    {
        using CancellationTokenSource stop = new();
        await _transactionProbe.PrepareAsync(CreateDatabaseSettings(primaryAddress), stop.Token);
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
            if (probeTasks.FirstOrDefault(task => task.IsFaulted) is { } failedTask)
                await failedTask;
            if (line.Split(' ') is ["begin", var connectTimeout, var transactionTimeout])
                BeginMeasurement(ParseMilliseconds(connectTimeout), ParseMilliseconds(transactionTimeout));
            var lostRows = line.Split(' ') is ["count", var address]
                ? await _transactionProbe.CountLostRowsAsync(CreateDatabaseSettings(address), stop.Token)
                : null;
            await output.WriteLineAsync(
                JsonSerializer.Serialize(CreateReport(lostRows), ProbeReportJson.Default.ProbeReport)
            );
            await output.FlushAsync();
        }

        await stop.CancelAsync();
        await Task.WhenAll(probeTasks).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    private void BeginMeasurement(TimeSpan connectTimeout, TimeSpan transactionTimeout)
    {
        _connectProbe.BeginMeasurement(connectTimeout);
        _transactionProbe.BeginMeasurement(transactionTimeout);
        _vipMonitor.BeginMeasurement();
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
            LastSuccess = _connectProbe.SuccessGaps.LastSuccessAt,
            LongestGapMs = _connectProbe.SuccessGaps.MaxGap.TotalMilliseconds,
            TakenOverAt = _vipMonitor.TakenOverAt,
            DuplicateArpReplies = _vipMonitor.DuplicateReplies,
            Committed = _transactionProbe.CommittedCount,
            LastCommit = _transactionProbe.CommitGaps.LastSuccessAt,
            LongestStallMs = _transactionProbe.CommitGaps.MaxGap.TotalMilliseconds,
            Errors = _transactionProbe.Errors,
            RowsLost = lostRows,
            LastError = _connectProbe.LastError ?? _transactionProbe.LastError,
        };
}
