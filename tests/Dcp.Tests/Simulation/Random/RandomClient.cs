using System.Globalization;
using Dcp.Wire;

namespace Dcp.Tests.Simulation.Random;

/// <summary>
/// A client that sends random requests, and checks that every response is its own. Runs on the test reactor.
/// </summary>
internal sealed class RandomClient(World world, RandomPlan plan, int clientNumber, int seed, TimeSpan timeout)
{
    private readonly System.Random _random = new(seed);
    private readonly string _user = clientNumber % 3 == 2 ? "bob" : "alice";
    private readonly string _applicationName = $"c{clientNumber}";
    private SimClient _client = null!;
    private int _tokenCount;
    private bool _hasSentCancel;

    internal async Task RunAsync()
    {
        for (var sessionsLeft = plan.IsFaultFree ? 1 : _random.Next(1, 4); sessionsLeft > 0; sessionsLeft--)
        {
            if (await world.ConnectAsync() is not { } client)
                return;
            _client = client;
            client.ResponseTimeout = timeout;
            _hasSentCancel = false;
            client.LogIn(
                _user,
                "app",
                World.Password,
                ("application_name", _applicationName),
                ("TimeZone", $"Zone/{clientNumber % 2}")
            );
            if (await client.WaitForLoginAsync())
                await RunSessionAsync();
            else
                FailIfFaultFree("no login");
            if (_random.Next(4) == 0)
                client.Abort();
            else
                client.Terminate();
            await client.DelayAsync(TimeSpan.FromMilliseconds(_random.Next(100)));
        }
    }

    private async Task RunSessionAsync()
    {
        Assert.Equal(_applicationName, _client.Parameters["application_name"]);
        for (var n = _random.Next(3, 20); n > 0; n--)
        {
            if (!await RunRandomStepAsync())
                return;
            if (_random.Next(3) == 0)
                await _client.DelayAsync(TimeSpan.FromMilliseconds(_random.Next(1500)));
        }
    }

    /// <summary>Runs one random step. Returns false if the connection has ended.</summary>
    private Task<bool> RunRandomStepAsync() =>
        _random.Next(plan.IsFaultFree ? 12 : 16) switch
        {
            0 or 1 => EchoAsync(_random.Next(1, 5), isExtended: false),
            2 or 3 => EchoAsync(_random.Next(1, 5), isExtended: true),
            4 or 5 when plan.PoolMode != "statement" => RunTransactionAsync(),
            6 => ShowAsync(),
            7 => SleepAsync(),
            8 => CopyInAsync(),
            9 => CopyOutAsync(),
            10 => RunFailingQueryAsync(),
            11 => QueryRowsAsync(),
            12 => QueryAsync("crash", "nothing"),
            13 => QueryAsync("die", "nothing"),
            14 => AbortMidMessageAsync(),
            15 => QueryAsync("nonsense", "nothing"),
            _ => EchoAsync(1, isExtended: false),
        };

    private string NextToken() => string.Create(CultureInfo.InvariantCulture, $"{_applicationName}-{++_tokenCount}");

    private async Task<bool> EchoAsync(int count, bool isExtended)
    {
        string[] tokens = [.. Enumerable.Range(0, count).Select(_ => NextToken())];
        foreach (var token in tokens)
        {
            if (isExtended)
                _client.SendExtended("echo $1", token);
            else
                _client.SendQuery($"echo {token}");
        }

        foreach (var token in tokens)
        {
            if (!CheckResponse(await _client.ReadResponseAsync(), token))
                return false;
        }

        return true;
    }

    private async Task<bool> QueryAsync(string sql, string expected)
    {
        _client.SendQuery(sql);
        return CheckResponse(await _client.ReadResponseAsync(), expected);
    }

    private async Task<bool> RunTransactionAsync()
    {
        if (!await QueryAsync($"begin {_applicationName}", ""))
            return false;
        for (var n = _random.Next(4); n > 0; n--)
        {
            if (_random.Next(8) == 0 && !plan.IsFaultFree)
                return _client.IsClosed;
            if (!await EchoAsync(1, _random.Next(2) == 0))
                return false;
            if (_random.Next(4) == 0)
                await _client.DelayAsync(TimeSpan.FromMilliseconds(_random.Next(300)));
        }

        return await QueryAsync($"{(_random.Next(2) == 0 ? "commit" : "rollback")} {_applicationName}", "");
    }

    private async Task<bool> ShowAsync() =>
        await QueryAsync("show application_name", _applicationName)
        && await QueryAsync("show TimeZone", $"Zone/{clientNumber % 2}");

    private async Task<bool> SleepAsync()
    {
        _client.SendQuery(string.Create(CultureInfo.InvariantCulture, $"sleep {_random.Next(400)} {NextToken()}"));
        if (_random.Next(2) == 0)
        {
            await _client.DelayAsync(TimeSpan.FromMilliseconds(_random.Next(300)));
            if (await world.ConnectAsync() is { } canceller)
            {
                _hasSentCancel = true;
                canceller.Send(output =>
                    FrontendMessages.WriteCancelRequest(output, _client.ProcessId, _client.CancelKey.Span)
                );
                if (_random.Next(3) == 0)
                    canceller.Abort();
            }
        }

        return CheckResponse(await _client.ReadResponseAsync(), "slept");
    }

    private async Task<bool> CopyInAsync()
    {
        var shouldFail = _random.Next(3) == 0;
        _client.SendQuery(shouldFail ? "copy in fail 2" : "copy in");
        var byteCount = 0;
        for (var n = _random.Next(2, 20); n > 0; n--)
        {
            var data = new byte[_random.Next(3000)];
            byteCount += data.Length;
            _client.Send(output => FrontendMessages.WriteCopyData(output, data));
            if (_random.Next(6) == 0)
                await _client.DelayAsync(TimeSpan.FromMilliseconds(_random.Next(50)));
        }

        _client.Send(FrontendMessages.WriteCopyDone);
        var response = await _client.ReadResponseAsync();
        if (response is { SqlState: "22P02" } && shouldFail)
            return true;
        return CheckResponse(response, "", $"COPY {byteCount}");
    }

    private async Task<bool> CopyOutAsync()
    {
        var (count, size) = (_random.Next(20), _random.Next(5000));
        _client.SendQuery($"copy out {count} {size}");
        if (_random.Next(4) == 0)
        {
            _client.PauseReading();
            await _client.DelayAsync(TimeSpan.FromMilliseconds(_random.Next(500)));
            _client.ResumeReading();
        }

        var response = await _client.ReadResponseAsync();
        if (!CheckResponse(response, "", $"COPY {count}"))
            return false;
        Assert.True(response!.Error is not null || response.CopyBytes == (long)count * size, "a copy came in part");
        return true;
    }

    private async Task<bool> QueryRowsAsync()
    {
        var (count, size) = (_random.Next(1, 20), _random.Next(5000));
        _client.SendQuery($"rows {count} {size}");
        var response = await _client.ReadResponseAsync();
        if (response is not { Error: null })
            return CheckResponse(response, "");
        Assert.Equal(count, response.Rows.Count);
        Assert.All(response.Rows, row => Assert.Equal(size, row.Length));
        return true;
    }

    private async Task<bool> RunFailingQueryAsync()
    {
        if (_random.Next(2) == 0)
            _client.SendQuery("fail 22012");
        else
            _client.SendExtended("fail 22012");
        var response = await _client.ReadResponseAsync();
        return response?.SqlState == "22012" || CheckResponse(response, "nothing");
    }

    /// <summary>Sends part of a message, then ends the session.</summary>
    private async Task<bool> AbortMidMessageAsync()
    {
        var bytes = MessageBytes.From(output => FrontendMessages.WriteQuery(output, $"echo {NextToken()}"));
        _client.SendBytes(bytes.AsSpan(0, _random.Next(1, bytes.Length)));
        if (_random.Next(2) == 0)
            await _client.DelayAsync(TimeSpan.FromMilliseconds(_random.Next(500)));
        return false;
    }

    /// <summary>
    /// Asserts the expected response, or a disconnect or error that the plan explains; never another query's response.
    /// Returns false if the connection has ended.
    /// </summary>
    private bool CheckResponse(SimResponse? response, string expectedRow, string? expectedTag = null)
    {
        if (response is null)
        {
            FailIfFaultFree($"the connection ended: {_client.FatalError}");
            return false;
        }

        if (response.Error is { } error)
        {
            var wasCancelled = _hasSentCancel && error.SqlState == SqlState.QueryCanceled;
            Assert.True(
                wasCancelled || error.SqlState == SqlState.InFailedTransaction || !plan.IsFaultFree,
                $"{_applicationName} got {error}"
            );
            return true;
        }

        if (expectedRow.Length > 0)
            Assert.Equal(expectedRow, Assert.Single(response.Rows));
        else
            Assert.Empty(response.Rows);
        if (expectedTag is not null)
            Assert.Equal(expectedTag, response.Tags[^1]);
        return true;
    }

    private void FailIfFaultFree(string description) =>
        Assert.False(plan.IsFaultFree, $"{_applicationName}: {description}");
}
