using System.Text;
using Dcp.SystemTests.Support;
using Xunit.Sdk;

namespace Dcp.SystemTests.Isolation;

/// <summary>
/// One client leaves session state behind by one leak vector; then another client checks its own session. All random
/// choices depend only on the vector and the number.
/// </summary>
internal sealed class IsolationCase(IsolationFixture fixture, LeakVector vector, int caseNumber)
{
    private readonly Random _random = new(GetSeed(vector.Name, caseNumber));
    private readonly List<string> _trace = [];

    /// <summary>Another client's observation, which may have to wait for the server.</summary>
    private Task? _pendingObservation;

    private bool _hasStartupParameters;

    /// <summary>
    /// The manual's limit applies: code may reset a custom startup parameter, which looks the same as clearing it.
    /// </summary>
    private bool _mayLoseStartupValue;

    /// <summary>A description of the differences; empty if there are none.</summary>
    public async Task<string> RunAsync()
    {
        try
        {
            await RunScenarioAsync();
            return "";
        }
        catch (XunitException e)
        {
            await fixture.ReplaceConnectionsAsync();
            var logTail = e.Message.Contains(RawClient.ConnectionEnded, StringComparison.Ordinal)
                ? $"\n  The pooler's last words:\n{fixture.LogTail}"
                : "";
            return $"{vector}/{caseNumber}\n  The client said:\n{string.Concat(_trace.Select(line => $"    {line}\n"))}{e.Message}{logTail}\n";
        }
    }

    private async Task RunScenarioAsync()
    {
        // Policies do not apply to a superuser, so nothing would be left.
        var user = _random.Next(5) == 0 && vector.Name != "row_policy" ? Users.Admin : Users.Trust;
        var observer = await fixture.GetLongLivedClientAsync(user, _random.Next(100));
        await using var actor = await ConnectAsync(user);
        try
        {
            // 0 aborts in the middle of a request, 1 and 2 disconnect, and higher values stay connected.
            var endingKind = _random.Next(6);
            var (preparations, requests) = GenerateRequests(mayMergePreparations: endingKind != 0);
            foreach (var request in preparations)
                await SendToBothAsync(actor, request);
            for (var extrasLeft = _random.Next(3); extrasLeft > 0; extrasLeft--)
            {
                // Triggers and rules do not run with session_replication_role = replica.
                var extraState = StateKind.All[_random.Next(StateKind.BuiltInSettingCount)];
                if (!vector.HasHiddenEffect || extraState.SettingName != "session_replication_role")
                    await SendToBothAsync(actor, Request.Query(extraState.Sql));
            }

            var sendCount = endingKind == 0 ? _random.Next(requests.Count) : requests.Count;
            var observesEarly = _random.Next(2) == 0;
            foreach (var request in requests.Take(sendCount))
            {
                await SendToBothAsync(actor, request);
                // A client that already waits gets the server without a pause.
                if (observesEarly && actor.Direct.IsInTransaction)
                    _pendingObservation ??= ObserveAsync(observer, user);
            }

            if (endingKind > 2 && _mayLoseStartupValue)
                await SendToBothAsync(actor, Request.Query("set app.user_id = 7"));

            if (endingKind == 0)
                await AbortMidRequestAsync(actor, requests[sendCount]);
            else if (endingKind > 2)
                await StayIdleAsync(actor, observer, user);
            else
                await DisconnectAsync(actor, gracefully: endingKind == 2);
        }
        catch (XunitException) when (_pendingObservation is not null)
        {
            // The other client's failure explains more than the errors that it caused.
            actor.Pooled.Dispose();
            await _pendingObservation;
            throw;
        }

        await (_pendingObservation ?? Task.CompletedTask);
        await ObserveAsync(observer, user);
    }

    private async Task<TwinClient> ConnectAsync(string user)
    {
        if (_random.Next(4) != 0)
            return await fixture.ConnectAsync(user);
        _hasStartupParameters = true;
        _trace.Add("(startup packet: work_mem=7MB, app.user_id=7, TimeZone=Asia/Kolkata)");
        return await fixture.ConnectAsync(
            user,
            new("options", "-c work_mem=7MB -c app.user_id=7"),
            new("TimeZone", "Asia/Kolkata")
        );
    }

    /// <param name="mayMergePreparations">The preparations may be merged into the requests, because both connections
    /// will get every request.</param>
    private (Request[] Preparations, IReadOnlyList<Request> Requests) GenerateRequests(bool mayMergePreparations)
    {
        var kindIndex = _random.Next(vector.SettingsOnly ? StateKind.SettingCount : StateKind.All.Length);
        var kind = StateKind.All[kindIndex];
        if (!vector.HasHiddenEffect && kind.IsCustom)
        {
            var name = _random.Next(2) == 0 ? fixture.NextCustomName() : "app.tenant";
            kind = StateKind.Set(name, $"of {vector}/{caseNumber}");
            if (vector == LeakVector.Plain)
                kind = kind.WithName(SqlSpelling.RandomizeName(_random, name));
        }

        // The manual's limit applies: within its own query, set_config with NULL returns the database's value.
        if (_hasStartupParameters && kind.Sql == "select set_config('work_mem', null, false)")
            kind = kind with { Sql = $"{kind.Sql} is null" };

        _mayLoseStartupValue =
            _hasStartupParameters && vector != LeakVector.Plain && kind.Sql is "reset all" or "reset app.user_id";
        if (vector.HasHiddenEffect)
            _trace.Add($"(by way of {vector}, what follows does this: {kind.Sql})");
        string[] statements =
        [
            .. vector.CreateStatements(kind, kindIndex).Select(sql => SqlSpelling.Randomize(_random, sql)),
        ];
        var preparationCount = mayMergePreparations ? _random.Next(statements.Length) : statements.Length - 1;
        return (
            [
                .. statements[..preparationCount]
                    .Select(sql => Request.Query(sql) with { Description = SqlSpelling.Shorten(sql) }),
            ],
            SendMode.CreateRandom(_random, vector, kind, statements[preparationCount..])
        );
    }

    private async Task SendToBothAsync(TwinClient actor, Request request)
    {
        _trace.Add(request.Description);
        var difference = await actor.SendToBothAsync(request);
        Assert.True(difference.Length == 0, $"  and was answered:\n{difference}");
    }

    /// <summary>Closes the connection after sending all or part of a request.</summary>
    private async Task AbortMidRequestAsync(TwinClient actor, Request request)
    {
        var length = _random.Next(2) == 0 ? request.Bytes.Length : _random.Next(request.Bytes.Length);
        await actor.Pooled.SendAsync(request with { Bytes = request.Bytes[..length], SplitPoints = [] });
        _trace.Add(
            $"(its connection was cut after {length} of {request.Bytes.Length} bytes of: {request.Description})"
        );
        actor.Pooled.Dispose();
    }

    private async Task DisconnectAsync(TwinClient actor, bool gracefully)
    {
        _trace.Add(gracefully ? "(it left politely)" : "(its connection was cut)");
        if (gracefully)
            await actor.Pooled.TerminateAsync();
        else
            actor.Pooled.Dispose();
    }

    /// <summary>
    /// The client stays idle while the other one checks its session. If it keeps its server, the other one has to wait
    /// until it leaves.
    /// </summary>
    private async Task StayIdleAsync(TwinClient actor, TwinClient observer, string user)
    {
        if (actor.Direct.IsInTransaction)
            await SendToBothAsync(actor, Request.Query("rollback"));
        _trace.Add("(it stayed)");
        _pendingObservation ??= ObserveAsync(observer, user);
        await Eventually.CompletedOrTrueAsync(_pendingObservation, fixture.IsPinnedAsync);
        if (_pendingObservation.IsCompleted)
            await _pendingObservation;

        var actual = await ObservedSession.CaptureAsync(actor.Pooled, fixture.CustomNameCount);
        var difference = actual.DiffForOwner(await actor.GetExpectedSessionAsync(fixture.CustomNameCount));
        Assert.True(difference.Length == 0, $"  and sees of its own session afterwards:\n{difference}");
        await DisconnectAsync(actor, gracefully: true);
    }

    /// <summary>Checks the session of an existing client, and sometimes that of a new one.</summary>
    private async Task ObserveAsync(TwinClient observer, string user)
    {
        if (_random.Next(3) != 0)
        {
            AssertSameSession(
                "was there before",
                await ObservedSession.CaptureAsync(observer.Pooled, fixture.CustomNameCount),
                await observer.GetExpectedSessionAsync(fixture.CustomNameCount)
            );
            return;
        }

        using var newClient = await fixture.ConnectNewClientAsync(user);
        AssertSameSession(
            "has just come",
            await ObservedSession.CaptureAsync(newClient, fixture.CustomNameCount),
            fixture.GetFreshSession(user)
        );
    }

    private static void AssertSameSession(string label, ObservedSession actual, ObservedSession expected)
    {
        var difference = actual.Diff(expected);
        Assert.True(difference.Length == 0, $"  Another client, who {label}, sees of its own session:\n{difference}");
    }

    /// <summary>Computes a seed that is stable across processes and releases, unlike <c>HashCode</c>.</summary>
    private static int GetSeed(string vectorName, int caseNumber) =>
        Encoding
            .ASCII.GetBytes($"{vectorName}/{caseNumber}")
            .Aggregate(17, (hash, value) => unchecked((hash * 31) + value));
}
