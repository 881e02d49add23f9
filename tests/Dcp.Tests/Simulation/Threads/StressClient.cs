using Dcp.Wire;

namespace Dcp.Tests.Simulation.Threads;

/// <summary>One client of a <see cref="StressRun"/>. Runs on the test reactor.</summary>
internal sealed class StressClient(World world, int clientNumber, int seed, StressCounts counts, Func<bool> isFinished)
{
    /// <summary>Time after which a missing answer counts as lost: every limit of the pooler is far shorter.</summary>
    private static readonly TimeSpan s_timeout = TimeSpan.FromSeconds(30);

    private readonly System.Random _random = new(seed);
    private SimClient _client = null!;
    private int _tokenCount;

    internal async Task RunAsync()
    {
        try
        {
            while (!isFinished())
                await RunSessionAsync();
        }
        catch
        {
            counts.HasFailed = true;
            throw;
        }
    }

    private async Task RunSessionAsync()
    {
        _client = (await world.ConnectAsync())!;
        _client.ResponseTimeout = s_timeout;
        counts.Connects++;
        _client.LogIn("alice", "app", World.Password);
        if (!await _client.WaitForLoginAsync())
        {
            Assert.True(_client.IsClosed, DescribeLostResponse("a login"));
            await _client.DelayAsync(TimeSpan.FromMilliseconds(_random.Next(20)));
            return;
        }

        for (var n = _random.Next(1, 60); n > 0 && !isFinished(); n--)
        {
            if (!await QueryAsync())
            {
                counts.DroppedConnections++;
                return;
            }
        }

        if (_random.Next(3) == 0)
            _client.Abort();
        else
            _client.Terminate();
    }

    /// <summary>Runs one query. Returns false if the connection has ended.</summary>
    private async Task<bool> QueryAsync()
    {
        var token = $"{clientNumber}-{++_tokenCount}";
        var isSlow = _random.Next(8) == 0;
        _client.SendQuery(isSlow ? $"sleep {_random.Next(5)} {token}" : $"echo {token}");
        switch (_random.Next(8))
        {
            case < 4:
                await CancelAsync();
                break;
            case 4 when _random.Next(10) == 0:
                // Disconnect while waiting for a server or while the query runs.
                _client.Abort();
                return false;
        }

        if (await _client.ReadResponseAsync() is not { } response)
        {
            Assert.True(_client.IsClosed, DescribeLostResponse(token));
            return false;
        }

        counts.Responses++;
        if (response.SqlState == SqlState.QueryCanceled)
            counts.CancelledQueries++;
        else if (response.Error is null)
            Assert.Equal(isSlow ? "slept" : token, response.Row);
        return true;
    }

    /// <summary>Sends a cancel request at once, or when the query may be about to get its server.</summary>
    private async Task CancelAsync()
    {
        if (_random.Next(2) == 0)
            await _client.DelayAsync(TimeSpan.FromMilliseconds(_random.Next(3)));
        if (await world.ConnectAsync() is not { } canceller)
            return;
        counts.CancelRequests++;
        canceller.Send(output =>
            FrontendMessages.WriteCancelRequest(output, _client.ProcessId, _client.CancelKey.Span)
        );
    }

    private string DescribeLostResponse(string description) =>
        $"client {clientNumber} got no answer to {description}; after {counts}";
}
