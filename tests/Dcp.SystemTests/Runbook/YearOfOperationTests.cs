using Dcp.SystemTests.Support;

namespace Dcp.SystemTests.Runbook;

/// <summary>
/// Plays a year of operation with the manual's commands, in random orders, while clients write. No acknowledged row may
/// be missing, and a client may fail only where the manual says so. DCP_YEAR_SEEDS chooses other orders, as in "7 8 9".
/// </summary>
[Trait("Category", "Slow")]
public sealed class YearOfOperationTests(ITestOutputHelper output) : IAsyncDisposable
{
    private const string Runbook = "runbook.md";
    private const string Replacing = "replacing-pgbouncer.md";

    private readonly OperatedSite _site = new();
    private readonly Dictionary<WriterKind, TokenWriter> _writers = [];
    private int _upgradedAtStep;
    private int _advisedAtStep = int.MaxValue;
    private int _seed;

    /// <summary>Runs a procedure, and returns which failures the manual announces for it.</summary>
    private delegate Task<Predicate<WriterFailure>> Procedure();

    public static TheoryData<int> Seeds =>
        [.. (Environment.GetEnvironmentVariable("DCP_YEAR_SEEDS") ?? "1 2 3 4").Split(' ').Select(int.Parse)];

    [Theory]
    [MemberData(nameof(Seeds))]
    public async Task No_row_is_lost_and_clients_fail_only_where_the_manual_says(int seed)
    {
        _seed = seed;
        Procedure[] year =
        [
            ApplyAdviceAsync,
            UpgradeAsync,
            UpgradeAsync,
            MoveAsync,
            RotatePasswordAsync,
            RotateCertificateAsync,
            FailOverAsync,
        ];
        new Random(seed).Shuffle(year);
        await _site.StartAsync();

        foreach (var procedure in (Procedure[])[AdoptAsync, .. year, RollBackAsync])
        {
            _site.StepNumber++;
            await CheckWritersAsync(procedure.Method.Name, await procedure());
        }

        await StopWritersAsync();
        var rows = (await OperatedSite.QueryAsync(_site.Primary, "select string_agg(token, ',') from tokens"))!.Split(
            ','
        );
        string[] acknowledged = [.. _writers.Values.SelectMany(writer => writer.Acknowledged)];
        Assert.Empty(acknowledged.Except(rows));
        Assert.Distinct(rows);

        // dcp has exited, so its part of the log is complete.
        var completeLog = _site.Log;
        Assert.DoesNotContain("internal error", completeLog, StringComparison.Ordinal);
        output.WriteLine($"{acknowledged.Length} acknowledged rows");
    }

    public async ValueTask DisposeAsync()
    {
        if (TestContext.Current.TestState?.Result != TestResult.Passed)
            output.WriteLine(string.Join('\n', _site.Log.Split('\n').TakeLast(150)));
        await _site.DisposeAsync();
        await StopWritersAsync();
    }

    private Task StopWritersAsync() => Task.WhenAll(_writers.Values.Select(writer => writer.DisposeAsync().AsTask()));

    private Task WaitForWritersAsync() => Task.WhenAll(_writers.Values.Select(writer => writer.WaitForProgressAsync()));

    private Task StartWritersAsync(bool includesTls)
    {
        foreach (
            var kind in Enum.GetValues<WriterKind>()
                .Where(kind => includesTls || kind is not (WriterKind.Tls12 or WriterKind.ShortLived))
        )
            _writers[kind] = _writers.GetValueOrDefault(kind) ?? new TokenWriter(kind, _site);
        return WaitForWritersAsync();
    }

    private async Task CheckWritersAsync(string step, Predicate<WriterFailure> isAnnounced)
    {
        await WaitForWritersAsync();
        List<WriterKind> failed = [];
        foreach (var writer in _writers.Values)
        {
            while (writer.Failures.TryDequeue(out var failure))
            {
                Assert.True(isAnnounced(failure), $"{step}: {failure}");
                failed.Add(failure.Kind);
            }
        }

        output.WriteLine($"{step}: {failed.Count} announced failures {string.Join(' ', failed.Distinct())}");
    }

    /// <summary>A session stays behind if it came from PgBouncer, or if its server is to be closed.</summary>
    private bool MayBeOnOldProcess(WriterFailure failure) =>
        failure.ConnectedAtStep <= _upgradedAtStep
        && _upgradedAtStep > 0
        && (failure.Kind >= WriterKind.Listening || failure.ConnectedAtStep < _advisedAtStep);

    /// <summary>PgBouncer cannot hand over TLS clients, so in a takeover they begin afterwards.</summary>
    private async Task<Predicate<WriterFailure>> AdoptAsync()
    {
        var restarts = _seed % 2 == 0;
        await StartWritersAsync(includesTls: restarts);
        await _site.RunAsync(Replacing, "1. Check the configuration");
        _site.DcpSettings = "defaults = pgbouncer\nobserve_traffic = 1";
        await _site.RunScriptAsync("editor dcp.ini");
        await _site.RunAsync(Replacing, restarts ? "Restart" : "Takeover");
        await StartWritersAsync(includesTls: true);
        return _ => restarts;
    }

    /// <summary>In some years the application is not restarted, so its clients keep session pooling.</summary>
    private async Task<Predicate<WriterFailure>> ApplyAdviceAsync()
    {
        var report = await _site.RunAsync("advise.md", "Advice from your traffic", block: 1);
        _site.Entry.Clear();
        _site.PasteEntry(report.Output);
        Assert.Equal("transaction", _site.Entry["pool_mode"]);
        await _site.RunAsync("advise.md", "Apply the advice");
        _advisedAtStep = _site.StepNumber;
        foreach (var writer in _writers.Values.Where(_ => _seed % 3 != 0))
            writer.Reconnect();
        return _ => false;
    }

    private async Task<Predicate<WriterFailure>> UpgradeAsync()
    {
        await _site.RunAsync(Runbook, "Upgrade");
        _upgradedAtStep = _site.StepNumber;
        return _ => false;
    }

    /// <summary>The old host stays writable, so a client that is missed loses rows.</summary>
    private async Task<Predicate<WriterFailure>> MoveAsync()
    {
        var standby = await _site.AddStandbyAsync();
        var wasKilled = (await _site.RunAsync(Runbook, "Move the database")).Error.Contains(
            "PAUSE timed out",
            StringComparison.Ordinal
        );
        var position = await OperatedSite.QueryAsync(_site.Primary, "select pg_current_wal_flush_lsn()::text");
        await Eventually.EqualAsync("True", () =>
            OperatedSite.QueryAsync(standby, $"select pg_last_wal_receive_lsn() >= '{position}'")
        );
        await _site.PromoteAsync(standby);
        _site.SetHosts(standby);
        await _site.RunAsync(Runbook, "Move the database", block: 1);
        Assert.False(
            wasKilled && _advisedAtStep < _site.StepNumber && _seed % 3 != 0,
            "PAUSE timed out in transaction pooling."
        );
        return failure =>
            wasKilled || failure.Kind is WriterKind.Pinned or WriterKind.Listening || MayBeOnOldProcess(failure);
    }

    private async Task<Predicate<WriterFailure>> RotatePasswordAsync()
    {
        await OperatedSite.QueryAsync(_site.Primary, $"alter role {OperatedSite.User} password 'second'");
        _site.PlanUserList(_site.Password = "second");
        await _site.RunAsync(Runbook, "Rotate a password");
        return failure =>
            failure.Error.Message.Contains("authentication failed", StringComparison.Ordinal)
            || MayBeOnOldProcess(failure);
    }

    private async Task<Predicate<WriterFailure>> RotateCertificateAsync()
    {
        _site.IssueCertificate("second", ".new");
        await _site.RunAsync(Runbook, "Rotate a certificate");
        await WaitForWritersAsync();
        Assert.Equal("CN=second", _writers[WriterKind.ShortLived].Certificate);
        return _ => false;
    }

    /// <summary>
    /// The primary sends all its changes before it stops. It then returns, and still claims to be one.
    /// </summary>
    private async Task<Predicate<WriterFailure>> FailOverAsync()
    {
        const string heading = "Prepare for a failover";
        var (oldPrimary, standby) = (_site.Primary, await _site.AddStandbyAsync());
        _site.PasteEntry(OperatedSite.GetSample(Runbook, heading, "ini").Text);
        _site.SetHosts(oldPrimary, standby);
        await _site.RunAsync(Runbook, heading);
        await CheckWritersAsync(heading, MayBeOnOldProcess);

        await oldPrimary.StopAsync();
        await _site.PromoteAsync(standby);
        await WaitForWritersAsync();
        await oldPrimary.RestartAsync();
        return _ => true;
    }

    private async Task<Predicate<WriterFailure>> RollBackAsync()
    {
        _site.DcpSettings = "";
        _site.Entry.Clear();
        _site.SetHosts(_site.Primary);
        await _site.RunAsync(Replacing, "3. Roll back if necessary");
        await WaitForWritersAsync();
        Assert.Contains(
            "PgBouncer",
            _site.Log.Split('\n').Last(line => line.Contains("process up", StringComparison.Ordinal)),
            StringComparison.Ordinal
        );
        return _ => true;
    }
}
