using System.Globalization;
using Dcp.Tests.Simulation.Scripted;

namespace Dcp.Tests.Simulation.Notifications;

/// <summary>
/// A client that listens at random, and records each listening period as a range of notification numbers. Runs on the
/// test reactor.
/// </summary>
internal sealed class ListenClient(World world, int clientNumber, int seed, bool mayUseTransactions)
{
    /// <summary>A name with a digit needs no server if its client already listens.</summary>
    private static readonly string[] s_channels = ["a", "b", "c1", "d1"];

    private readonly System.Random _random = new(seed);
    private readonly Dictionary<string, List<(int From, int To)>> _listenRanges = s_channels.ToDictionary(
        name => name,
        _ => new List<(int, int)>()
    );
    private SimClient _client = null!;
    private int _tokenCount;
    private bool _hasAborted;

    internal List<string> Trace { get; } = [];

    internal async Task RunAsync()
    {
        _client = (await world.ConnectAsync())!;
        _client.LogIn("alice", "app", World.Password);
        Assert.True(await _client.WaitForLoginAsync());
        for (var n = _random.Next(5, 40); n > 0; n--)
        {
            await RunRandomStepAsync();
            if (_random.Next(3) == 0)
                await _client.DelayAsync(TimeSpan.FromMilliseconds(_random.Next(60)));
        }

        _hasAborted = _random.Next(6) == 0;
        if (_hasAborted)
            _client.Abort();
    }

    /// <summary>
    /// Checks that the client got each notification sent while it listened once, in the database's order. The last ones
    /// before an UNLISTEN may be missing, because they had not been delivered yet.
    /// </summary>
    internal void AssertNotified(List<ScriptedNotification> allNotifications)
    {
        Assert.Null(_client.FatalError?.ToString());
        List<int> receivedSequences =
        [
            .. _client.Notifications.Select(notification =>
                allNotifications.FindIndex(other =>
                    (other.Channel, other.Payload) == (notification.Channel, notification.Payload)
                    && (
                        notification.ProcessId == other.ProcessId
                        || (IsOwnPayload(notification.Payload) && notification.ProcessId == _client.ProcessId)
                    )
                )
            ),
        ];
        Assert.DoesNotContain(-1, receivedSequences);
        for (var i = 1; i < receivedSequences.Count; i++)
            Assert.True(
                receivedSequences[i - 1] < receivedSequences[i],
                $"c{clientNumber} was told {allNotifications[receivedSequences[i]]} after {allNotifications[receivedSequences[i - 1]]}"
            );
        foreach (var sequence in receivedSequences)
            Assert.True(
                _listenRanges[allNotifications[sequence].Channel]
                    .Exists(range => sequence >= range.From && sequence < range.To),
                $"c{clientNumber} did not listen to {sequence} {allNotifications[sequence]}"
            );
        foreach (var (channel, ranges) in _listenRanges)
        {
            foreach (var (from, to) in ranges)
                AssertNotified(allNotifications, receivedSequences, channel, from, to);
        }
    }

    private void AssertNotified(
        List<ScriptedNotification> allNotifications,
        List<int> receivedSequences,
        string channel,
        int from,
        int to
    )
    {
        var hasGap = false;
        for (var sequence = from; sequence < Math.Min(to, allNotifications.Count); sequence++)
        {
            if (allNotifications[sequence].Channel != channel)
                continue;
            var isReceived = receivedSequences.Contains(sequence);
            Assert.False(
                isReceived && hasGap,
                $"c{clientNumber} was not told something before {sequence} {allNotifications[sequence]}"
            );
            hasGap |= !isReceived;
        }

        Assert.False(
            hasGap && to == int.MaxValue && !_hasAborted,
            $"c{clientNumber} was not told something of {channel} since {from}"
        );
    }

    private async Task RunRandomStepAsync()
    {
        var channel = s_channels[_random.Next(s_channels.Length)];
        switch (_random.Next(12))
        {
            case 0 or 1 or 2:
                RecordListen(channel, await QueryAsync(MaybeInTransaction($"listen {channel}")));
                break;
            case 3:
                RecordUnlisten([channel], await QueryAsync(MaybeInTransaction($"unlisten {channel}")));
                break;
            case 4 when _random.Next(2) == 0:
                RecordUnlisten(
                    s_channels,
                    await QueryAsync(_random.Next(2) == 0 ? "unlisten *;notes" : "discard all;notes")
                );
                break;
            case 5 when mayUseTransactions:
                await QueryAsync($"begin;{(_random.Next(2) == 0 ? "unlisten *" : $"listen {channel}")};rollback;notes");
                break;
            case 6 when mayUseTransactions:
                await RunTransactionAsync(channel);
                break;
            case 7:
                await RunPipelineAsync(channel);
                break;
            case 8:
                await QueryAsync("echo x;notes");
                break;
            default:
                await QueryAsync($"notify {channel}, '{NextToken()}';notes");
                break;
        }
    }

    private string MaybeInTransaction(string sql) =>
        mayUseTransactions && _random.Next(2) == 0 ? $"begin;{sql};commit;notes" : $"{sql};notes";

    private string NextToken() =>
        string.Create(
            CultureInfo.InvariantCulture,
            $"c{clientNumber}x{++_tokenCount}{new string('y', _random.Next(2) * _random.Next(400))}"
        );

    private void RecordListen(string channel, int sequence)
    {
        if (_listenRanges[channel] is not [.., (_, int.MaxValue)])
            _listenRanges[channel].Add((sequence, int.MaxValue));
    }

    private void RecordUnlisten(IEnumerable<string> channels, int sequence)
    {
        foreach (var channel in channels)
        {
            if (_listenRanges[channel] is [.., (var from, int.MaxValue)] ranges)
                ranges[^1] = (from, sequence);
        }
    }

    /// <summary>Runs a longer transaction, during which other clients may notify.</summary>
    private async Task RunTransactionAsync(string channel)
    {
        await QueryAsync("begin;notes");
        await QueryAsync($"listen {channel};notes");
        await _client.DelayAsync(TimeSpan.FromMilliseconds(_random.Next(40)));
        var token = NextToken();
        await QueryAsync($"notify {channel}, '{token}';notes");
        var shouldCommit = _random.Next(3) > 0;
        var sequence = await QueryAsync(shouldCommit ? "notes;commit;notes" : "rollback;notes");
        if (!shouldCommit)
            return;

        // The client's own notification is delivered at the commit.
        Assert.Contains((_client.ProcessId, channel, token), _client.Notifications);
        RecordListen(channel, sequence - 1);
    }

    /// <summary>Sends several queries without waiting for a response.</summary>
    private async Task RunPipelineAsync(string channel)
    {
        _client.SendQuery($"listen {channel};notes");
        _client.SendQuery($"notify {channel}, '{NextToken()}';notes");
        _client.SendQuery("echo x;notes");
        RecordListen(channel, await ReadSequenceAsync());
        await ReadSequenceAsync();
        await ReadSequenceAsync();
    }

    private async Task<int> QueryAsync(string sql)
    {
        _client.SendQuery(sql);
        var sequence = await ReadSequenceAsync();
        Trace.Add($"c{clientNumber} at {sequence}: {(sql.Length > 60 ? sql[..60] : sql)}");
        return sequence;
    }

    private async Task<int> ReadSequenceAsync()
    {
        var response = await _client.ReadResponseAsync();
        Assert.True(response is { Error: null }, $"c{clientNumber}: {response?.Error} {_client.FatalError}");
        return int.Parse(response!.Rows[^1], CultureInfo.InvariantCulture);
    }

    private bool IsOwnPayload(string payload) => payload.StartsWith($"c{clientNumber}x", StringComparison.Ordinal);
}
