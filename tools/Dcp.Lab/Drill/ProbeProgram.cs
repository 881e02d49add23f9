using System.Globalization;
using System.Net;
using System.Text.Json;
using Dcp.Client;

namespace Dcp.Lab.Drill;

/// <summary>
/// Implements <c>dcp lab probe</c>, which runs all clients of a drill in the client host. Reads one command per line:
/// <c>begin CONNECT TRANSACTION</c> (the clients' timeouts in ms), <c>report</c>, <c>count PRIMARY</c> (a report that
/// includes the rows missing at that address), <c>fill PRIMARY</c> (take its free connections) or <c>release</c>.
/// Responds to each with one line, and exits at the end of its input.
/// </summary>
/// <param name="port">The port of the VIP that the clients connect to.</param>
internal sealed class ProbeProgram(LabHosts hosts, int port, TextReader input, TextWriter output, TimeProvider clock)
{
    // Each SCRAM login costs milliseconds of CPU time.
    private readonly ConnectProbe _connectProbe = new(
        CreateSettings(hosts.Vip, port),
        TimeSpan.FromMilliseconds(hosts.Info.IsProduction ? 200 : 20),
        clock
    );

    // In a full pool, clients with short transactions would mostly be waiting, and have nothing to lose.
    private readonly TransactionProbe _transactionProbe = new(
        CreateSettings(hosts.Vip, port),
        TimeSpan.FromMilliseconds(hosts.Info.IsProduction ? 100 : 5),
        clock
    );
    private readonly VipMonitor _vipMonitor = new(hosts.Vip, hosts.VipInterface, clock);
    private readonly BackgroundClients? _backgroundClients = hosts.Info.IsProduction
        ? new(CreateSettings(hosts.Vip, port), clock)
        : null;
    private readonly Stack<SimpleQueryClient> _fillers = [];

    internal async Task RunAsync(string primaryAddress)
    {
        using CancellationTokenSource stop = new();
        await _transactionProbe.PrepareAsync(CreateDatabaseSettings(primaryAddress), stop.Token);
        Task[] probeTasks =
        [
            _connectProbe.RunAsync(stop.Token),
            _transactionProbe.RunAsync(stop.Token),
            _vipMonitor.RunAsync(stop.Token),
            _backgroundClients?.RunAsync(stop.Token) ?? Task.CompletedTask,
        ];
        await output.WriteLineAsync("ready");
        await output.FlushAsync();
        while (await input.ReadLineAsync() is { } line)
        {
            if (probeTasks.FirstOrDefault(task => task.IsFaulted) is { } failedTask)
                await failedTask;
            int? lostRows = null;
            switch (line.Split(' '))
            {
                case ["begin", var connectTimeout, var transactionTimeout]:
                    BeginMeasurement(ParseMilliseconds(connectTimeout), ParseMilliseconds(transactionTimeout));
                    break;
                case ["count", var address]:
                    lostRows = await _transactionProbe.CountLostRowsAsync(CreateDatabaseSettings(address), stop.Token);
                    break;
                case ["fill", var address]:
                    await FillAsync(CreateDatabaseSettings(address), stop.Token);
                    break;
                case ["release"]:
                    while (_fillers.TryPop(out var filler))
                        filler.Dispose();
                    break;
            }

            await output.WriteLineAsync(
                JsonSerializer.Serialize(CreateReport(lostRows), ProbeReportJson.Default.ProbeReport)
            );
            await output.FlushAsync();
        }

        await stop.CancelAsync();
        await Task.WhenAll(probeTasks).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    private async Task FillAsync(SimpleQuerySettings database, CancellationToken cancellation)
    {
        try
        {
            while (true)
                _fillers.Push(await SimpleQueryClient.ConnectAsync(database, cancellation));
        }
        catch (ServerErrorException)
        {
            // The database trusts this host, so it is full.
        }
    }

    private void BeginMeasurement(TimeSpan connectTimeout, TimeSpan transactionTimeout)
    {
        _connectProbe.BeginMeasurement(connectTimeout);
        _transactionProbe.BeginMeasurement(transactionTimeout);
        _vipMonitor.BeginMeasurement();
    }

    private static SimpleQuerySettings CreateDatabaseSettings(string address) =>
        CreateSettings(IPAddress.Parse(address), LabPlan.DatabasePort) with
        {
            User = LabPlan.Superuser,
        };

    private static SimpleQuerySettings CreateSettings(IPAddress address, int port) =>
        new(new IPEndPoint(address, port), LabPlan.User, LabPlan.DatabaseName, ProductionSetup.Password, "dcp");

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
            BackgroundServedAt = _backgroundClients?.AllServedAt,
            RowsLost = lostRows,
            LastError = _connectProbe.LastError ?? _transactionProbe.LastError,
        };
}
