using System.Text;
using Dcp.SystemTests.Support;
using Xunit.Sdk;

namespace Dcp.SystemTests.Isolation;

/// <summary>
/// One client leaves session state behind in one way; then another client checks its own session. All random choices
/// depend only on the way and the number.
/// </summary>
internal sealed class IsolationCase(IsolationStage stage, Way way, int number)
{
    private readonly Random _random = new(Seed(way.Name, number));
    private readonly List<string> _story = [];

    /// <summary>Another client's look, which may have to wait for the server.</summary>
    private Task? _looking;

    private bool _hasStartup;

    /// <summary>
    /// The manual's limit applies: code may reset a custom startup parameter, which looks the same as clearing it.
    /// </summary>
    private bool _mayLoseStartup;

    /// <summary>A description of the differences; empty if there are none.</summary>
    public async Task<string> RunAsync()
    {
        try
        {
            await PlayAsync();
            return "";
        }
        catch (XunitException e)
        {
            await stage.StartAnewAsync();
            var words = e.Message.Contains(RawClient.Ended, StringComparison.Ordinal)
                ? $"\n  The pooler's last words:\n{stage.LastWords}"
                : "";
            return $"{way}/{number}\n  The client said:\n{string.Concat(_story.Select(line => $"    {line}\n"))}{e.Message}{words}\n";
        }
    }

    private async Task PlayAsync()
    {
        // Policies do not apply to a superuser, so nothing would be left.
        var user = _random.Next(5) == 0 && way.Name != "row_policy" ? Users.Admin : Users.Trust;
        var observer = await stage.ResidentAsync(user, _random.Next(100));
        await using var actor = await ConnectAsync(user);
        try
        {
            // 0 breaks off, 1 and 2 end the connection, and the others stay.
            var end = _random.Next(6);
            var (preparations, requests) = Requests(mayJoin: end != 0);
            foreach (var request in preparations)
                await TellAsync(actor, request);
            for (var left = _random.Next(3); left > 0; left--)
            {
                // Nor do triggers and rules run for a replica.
                var own = Leaving.All[_random.Next(Leaving.NamedByClients)];
                if (!way.Hidden || own.Setting != "session_replication_role")
                    await TellAsync(actor, Request.Query(own.Sql));
            }

            var sent = end == 0 ? _random.Next(requests.Count) : requests.Count;
            var waits = _random.Next(2) == 0;
            foreach (var request in requests.Take(sent))
            {
                await TellAsync(actor, request);
                // A client that already waits gets the server without a pause.
                if (waits && actor.Direct.IsInTransaction)
                    _looking ??= LookAsync(observer, user);
            }

            if (end > 2 && _mayLoseStartup)
                await TellAsync(actor, Request.Query("set app.user_id = 7"));

            if (end == 0)
                await BreakOffAsync(actor, requests[sent]);
            else if (end > 2)
                await StayAsync(actor, observer, user);
            else
                await LeaveAsync(actor, politely: end == 2);
        }
        catch (XunitException) when (_looking is not null)
        {
            // The other client's failure explains more than the errors that it caused.
            actor.Pooled.Dispose();
            await _looking;
            throw;
        }

        await (_looking ?? Task.CompletedTask);
        await LookAsync(observer, user);
    }

    private async Task<Twins> ConnectAsync(string user)
    {
        if (_random.Next(4) != 0)
            return await stage.ConnectAsync(user);
        _hasStartup = true;
        _story.Add("(startup packet: work_mem=7MB, app.user_id=7, TimeZone=Asia/Kolkata)");
        return await stage.ConnectAsync(
            user,
            new("options", "-c work_mem=7MB -c app.user_id=7"),
            new("TimeZone", "Asia/Kolkata")
        );
    }

    /// <param name="mayJoin">The preparations may be part of the requests, because both twins will get all.</param>
    private (Request[] Preparations, IReadOnlyList<Request> Requests) Requests(bool mayJoin)
    {
        var i = _random.Next(way.SettingsOnly ? Leaving.Settings : Leaving.All.Length);
        var leaving = Leaving.All[i];
        if (!way.Hidden && leaving.IsCustom)
        {
            var name = _random.Next(2) == 0 ? stage.FreshName() : "app.tenant";
            leaving = Leaving.Set(name, $"of {way}/{number}");
            if (way == Way.Plain)
                leaving = leaving.Named(Spelling.AnyName(_random, name));
        }

        _mayLoseStartup = _hasStartup && way != Way.Plain && leaving.Sql is "reset all" or "reset app.user_id";
        if (way.Hidden)
            _story.Add($"(by way of {way}, what follows does this: {leaving.Sql})");
        string[] all = [.. way.Statements(leaving, i).Select(sql => Spelling.Any(_random, sql))];
        var earlier = mayJoin ? _random.Next(all.Length) : all.Length - 1;
        return (
            [.. all[..earlier].Select(sql => Request.Query(sql) with { Story = Spelling.Shorten(sql) })],
            Telling.Any(_random, way, leaving, all[earlier..])
        );
    }

    private async Task TellAsync(Twins actor, Request request)
    {
        _story.Add(request.Story);
        var difference = await actor.TellAsync(request);
        Assert.True(difference.Length == 0, $"  and was answered:\n{difference}");
    }

    /// <summary>The connection ends while a request is on its way, whole or not.</summary>
    private async Task BreakOffAsync(Twins actor, Request request)
    {
        var length = _random.Next(2) == 0 ? request.Bytes.Length : _random.Next(request.Bytes.Length);
        await actor.Pooled.SendAsync(request with { Bytes = request.Bytes[..length], Cuts = [] });
        _story.Add($"(its connection was cut after {length} of {request.Bytes.Length} bytes of: {request.Story})");
        actor.Pooled.Dispose();
    }

    private async Task LeaveAsync(Twins actor, bool politely)
    {
        _story.Add(politely ? "(it left politely)" : "(its connection was cut)");
        if (politely)
            await actor.Pooled.LeaveAsync();
        else
            actor.Pooled.Dispose();
    }

    /// <summary>
    /// The client stays idle while the other one looks. If it keeps its server, the other one has to wait until it
    /// leaves.
    /// </summary>
    private async Task StayAsync(Twins actor, Twins observer, string user)
    {
        if (actor.Direct.IsInTransaction)
            await TellAsync(actor, Request.Query("rollback"));
        _story.Add("(it stayed)");
        _looking ??= LookAsync(observer, user);
        while (!_looking.IsCompleted && !await stage.IsPinnedAsync())
            await Task.WhenAny(_looking, Task.Delay(5, TestContext.Current.CancellationToken));
        if (_looking.IsCompleted)
            await _looking;

        var seen = await Look.TakeAsync(actor.Pooled, stage.Names);
        var own = seen.AgainstOwn(await actor.ExpectedAsync(stage.Names));
        Assert.True(own.Length == 0, $"  and sees of its own session afterwards:\n{own}");
        await LeaveAsync(actor, politely: true);
    }

    /// <summary>Checks the session of an existing client, and sometimes that of a new one.</summary>
    private async Task LookAsync(Twins observer, string user)
    {
        if (_random.Next(3) != 0)
        {
            Compare(
                "was there before",
                await Look.TakeAsync(observer.Pooled, stage.Names),
                await observer.ExpectedAsync(stage.Names)
            );
            return;
        }

        using var newcomer = await stage.NewcomerAsync(user);
        Compare("has just come", await Look.TakeAsync(newcomer, stage.Names), stage.Fresh(user));
    }

    private static void Compare(string who, Look seen, Look expected)
    {
        var difference = seen.Against(expected);
        Assert.True(difference.Length == 0, $"  Another client, who {who}, sees of its own session:\n{difference}");
    }

    /// <summary>The same in every process and for ever, which <c>HashCode</c> is not.</summary>
    private static int Seed(string way, int number) =>
        Encoding.ASCII.GetBytes($"{way}/{number}").Aggregate(17, (sum, one) => unchecked((sum * 31) + one));
}
