using Dcp.Wire;

namespace Dcp.Tests.Simulation.Recovery;

/// <summary>Plays a <see cref="Role"/> as an application would: it keeps its connection after an error.</summary>
internal sealed class ScenarioClient(ScenarioRun run, Role role)
{
    /// <summary>Marks the texts that are not dcp's own.</summary>
    internal const string Mark = "/*client*/";

    private readonly HashSet<string> _preparedNames = [];
    private SimClient? _connection;
    private int _setUpCount;
    private int _number;

    /// <summary>No step of this round has failed, so the next one knows what to expect.</summary>
    private bool _isOnTrack;

    internal Role Role => role;

    /// <summary>Connects and runs the set-up, as far as that is necessary.</summary>
    internal void BeginRound(int number)
    {
        _number = number;
        if (_connection is not { IsClosed: false })
        {
            if (_connection is not null)
                run.OnError($"disconnected: {_connection.FatalError}");
            Disconnect();
            _connection = run.World.BeginLogin(role.User, role.Database, role.StartupParameters);
        }

        _isOnTrack = Await(() => _connection.IsLoggedIn);
        while (_isOnTrack && _setUpCount < role.SetUp.Length && Request(role.SetUp[_setUpCount]) is not null)
            _setUpCount++;
    }

    internal void RunStep(int index)
    {
        if (!_isOnTrack || role.Steps.ElementAtOrDefault(index) is not { } step)
            return;

        var response = step.StatementName is { } name ? RequestPrepared(name, step.Sql) : Request(step.Sql);
        if (response is null)
            return;

        // A step that has failed may have sent a notification too.
        var payloads = _connection!.Notifications.Select(one => one.Payload).Where(text => text == $"{_number}");
        if (step.AwaitsNotification && !(_isOnTrack = Await(payloads.Any)))
            return;

        var answer = string.Join(' ', response.Rows.Concat(payloads));
        run.OnAnswer(answer);
        if (answer == step.Fallback)
            run.OnFallback();
        else if (step.Expected is not null && answer != Expand(step.Expected))
            run.OnWrongResult($"{Expand(step.Sql)} has returned '{answer}', not '{Expand(step.Expected)}'");
    }

    internal void Disconnect()
    {
        _connection?.Terminate();
        (_connection, _setUpCount) = (null, 0);
        _preparedNames.Clear();
        run.World.Run();
    }

    private string Expand(string text) => text.Replace("#", $"{_number}", StringComparison.Ordinal);

    private SimResponse? Request(string sql)
    {
        _connection!.SendQuery($"{Expand(sql)} {Mark}");
        return AwaitResponse();
    }

    private SimResponse? RequestPrepared(string name, string sql)
    {
        if (!_preparedNames.Contains(name))
        {
            _connection!.Send(output =>
            {
                FrontendMessages.WriteParse(output, name, $"{sql} {Mark}");
                FrontendMessages.WriteSync(output);
            });
            if (AwaitResponse() is null)
                return null;
            _preparedNames.Add(name);
        }

        _connection!.Send(output =>
        {
            FrontendMessages.WriteBind(output, "", name, [], [], []);
            FrontendMessages.WriteExecute(output, ""u8);
            FrontendMessages.WriteSync(output);
        });
        return AwaitResponse();
    }

    /// <summary>Null after an error.</summary>
    private SimResponse? AwaitResponse()
    {
        if (!(_isOnTrack = Await(() => _connection!.ResponseCount > 0)))
            return null;

        var response = _connection!.ReadResponse();
        if (response.Error is null)
            return response;

        run.OnError($"{response.Error}");
        _isOnTrack = false;
        if (response.Status != TransactionStatus.Idle)
            Disconnect();
        return null;
    }

    /// <summary>False if the connection has ended instead.</summary>
    private bool Await(Func<bool> condition)
    {
        run.WaitUntil(() => condition() || _connection!.IsClosed);
        if (condition())
            return true;

        run.OnError($"disconnected: {_connection!.FatalError}");
        Disconnect();
        return false;
    }
}
