using System.Net;
using System.Text;
using Dcp.Server.Config;
using Dcp.Server.Session;
using Dcp.Tests.Config;
using Dcp.Tests.Simulation.Scripted;
using Dcp.Wire;
using Dcp.Wire.Authentication;

namespace Dcp.Tests.Simulation.Random;

/// <summary>The things that happen in an <see cref="OperatorRun"/>.</summary>
internal enum OperatorEvent
{
    Reload,
    Restart,
    RestartWithChanges,
    NewPassword,
    NewDefaults,
    Pause,
    Reconnect,
    WaitClose,
    StandbyMaintenance,
    StandbyRestart,
    ReconnectClients,
}

/// <summary>
/// Healthy clients work with drawn settings, on a primary and a standby, while an operator goes through events. Every
/// response must be right, and every disconnect needs a reason in the <see cref="DisconnectTable"/>. The oracle knows
/// only the events and what the clients have seen, and never asks dcp. The same arguments give the same run.
/// </summary>
internal sealed class OperatorRun(int seed, DrawnSettings settings, OperatorEvent[] events)
{
    /// <summary>Only auth_query knows this user.</summary>
    internal const string User = "erin";

    private const double StepSeconds = 0.2;

    private static readonly ClientRole[] s_roles = [ClientRole.Writer, .. Enum.GetValues<ClientRole>()];

    private readonly System.Random _random = new(seed);
    private readonly HealthyClient?[] _clients = new HealthyClient?[s_roles.Length];
    private readonly List<string> _history = [$"{settings}"];
    private DrawnSettings _settings = settings;
    private World _world = null!;
    private ScriptedDatabase _standby = null!;
    private SimProcess _process = null!;
    private double _now;

    /// <summary>The present event's occasion, and the clients that it concerns.</summary>
    private (Occasion Occasion, Predicate<HealthyClient> Concerns) _current = (Occasion.Routine, _ => true);

    /// <summary>Some servers on the standby were opened without asking for its start time.</summary>
    private bool _hasUnaskedServers;

    internal int Seed => seed;

    /// <summary>Hash of all events, equal for equal runs.</summary>
    internal ulong Fingerprint { get; private set; }

    /// <summary>The settings, events and log, for a failure's message.</summary>
    internal string Trace { get; private set; } = "";

    /// <summary>The occasions of the disconnects that the table has allowed.</summary>
    internal HashSet<Occasion> Occasions { get; } = [];

    private PoolerSettings ClientSettings
    {
        get
        {
            var config = _process.Pooler.Host.Registry.Config;
            return config.GetSettings(config.FindDatabase("app")!, User);
        }
    }

    private IEnumerable<HealthyClient> Clients => _clients.OfType<HealthyClient>();

    /// <summary>All events, in an order that the seed determines.</summary>
    internal static OperatorRun WithAllEvents(int seed, DrawnSettings? settings = null)
    {
        System.Random random = new(-seed);
        var events = Enum.GetValues<OperatorEvent>();
        random.Shuffle(events);
        return new OperatorRun(seed, settings ?? DrawnSettings.Draw(random), events);
    }

    internal async Task RunAsync()
    {
        using TempFolder folder = new();
        await using var world = _world = World.Start(new WorldOptions { ReactorCount = 2, Seed = seed });
        try
        {
            Start(folder);
            foreach (var operatorEvent in events)
            {
                Record($"{operatorEvent}");
                Perform(operatorEvent);
                Pass(3);
                _current = (Occasion.Routine, _ => true);
            }

            AssertRecovered();
        }
        finally
        {
            Fingerprint = world.Network.EventHash;
            Trace = string.Join('\n', _history.Concat(world.Log.Lines.TakeLast(100)));
        }
    }

    private void Start(TempFolder folder)
    {
        _standby = new ScriptedDatabase(_world.Network, new IPEndPoint(IPAddress.Parse("10.0.0.2"), 5432));
        _standby.ChecksTransactionOwners = _world.Database.ChecksTransactionOwners = false;
        ReadRoutingWorld.SetRole(_world.Database, isStandby: false, timeline: 1);
        ReadRoutingWorld.SetRole(_standby, isStandby: true, timeline: 1);
        SetPassword();
        _process = SimProcess.Start(_world, folder, _settings.ForProcess);
        Pass(3);
    }

    private void Perform(OperatorEvent operatorEvent)
    {
        switch (operatorEvent)
        {
            case OperatorEvent.Reload:
                _process.Reload(Apply(_settings.Change(_random)).ForProcess);
                break;
            case OperatorEvent.Restart:
                Restart(_settings);
                break;
            case OperatorEvent.RestartWithChanges:
                Restart(_settings.Change(_random));
                break;
            case OperatorEvent.NewPassword:
                SetPassword();
                ForbidReuseAfterLogin();
                break;
            case OperatorEvent.NewDefaults:
                _world.Database.Defaults["IntervalStyle"] = _standby.Defaults["IntervalStyle"] = $"style{_now:F0}";
                ForbidReuseAfterLogin();
                break;
            case OperatorEvent.Pause:
                Pause();
                break;
            case OperatorEvent.Reconnect:
                MakeObsolete(_ => true);
                Command("RECONNECT app");
                break;
            case OperatorEvent.WaitClose:
                _current = (Occasion.ObsoleteAndAwaited, IsObsolete);
                Command("WAIT_CLOSE app 3");
                break;
            case OperatorEvent.StandbyMaintenance or OperatorEvent.StandbyRestart:
                InterruptStandby(isStopped: operatorEvent == OperatorEvent.StandbyRestart);
                break;
            case OperatorEvent.ReconnectClients:
                foreach (var client in Clients)
                    client.IsAskedToReconnect = true;
                Command("RECONNECT_CLIENTS app 1");
                break;
        }
    }

    private void SetPassword() =>
        _world.Database.Secrets[User] = _standby.Secrets[User] = ScramVerifier
            .Create(Encoding.UTF8.GetBytes(World.Password), 16)
            .ToString();

    /// <summary>dcp learns of a new password or default at a login, which may come much later.</summary>
    private void ForbidReuseAfterLogin()
    {
        var visitor = _world.BeginLogin(User);
        visitor.SendQuery("echo visit");
        Pass(1);
        visitor.Terminate();
        foreach (var client in Clients)
            client.HasUnreusableServer = true;
    }

    private DrawnSettings Apply(DrawnSettings next)
    {
        // A client whose login crosses the change could have either modes.
        DropUnestablished();
        _hasUnaskedServers |= _settings["server_fast_close"] != "1" && !MeasuresLag(_settings);
        if (_hasUnaskedServers && MeasuresLag(next) && !MeasuresLag(_settings))
            MakeObsolete(MayUseStandby);
        Record($"{next}");
        return _settings = next;

        static bool MeasuresLag(DrawnSettings file) =>
            file["max_lag"] != "" || file["reads"] is "declared" or "statement";
    }

    private void Restart(DrawnSettings next)
    {
        var oldProcess = _process;
        HealthyClient[] oldClients = [.. Clients];
        _process = oldProcess.Restart(Apply(next).ForProcess);
        _current = (Occasion.LeftOnOldProcess, client => oldClients.Contains(client) && !CanMove(client));
        PassUntil(() => oldProcess.HasExited, "the old process has not exited");
        oldProcess.CloseRemaining();
    }

    /// <summary>The list "Clients on the old process" of the manual.</summary>
    private bool CanMove(HealthyClient client) =>
        !client.IsListener
        && (client.IsSession ? !IsObsolete(client) && !client.HasUnreusableServer : !client.IsPinned);

    private void Pause()
    {
        _current = (Occasion.Pause, _ => true);
        var hasPaused = Command("PAUSE app 2");
        Pass(1);
        if (hasPaused)
            Command("RESUME app");
    }

    private void InterruptStandby(bool isStopped)
    {
        if (isStopped || _settings["on_marked_down"] != "")
            _current = (Occasion.Lost, MayUseStandby);
        MakeObsolete(MayUseStandby);
        if (isStopped)
            _standby.Stop(ErrorFields.Fatal(SqlState.AdminShutdown, "terminating connection"));
        else
            Command("SET TARGET app/10.0.0.2 STATE maint");
        Pass(7);

        // Applications come and go meanwhile, so that the remaining host has their servers.
        _current = (Occasion.Routine, _ => true);
        if (isStopped)
            _standby.Start();
        else
            Command("SET TARGET app/10.0.0.2 STATE ready");
        Pass(5);
    }

    private bool MayUseStandby(HealthyClient client) =>
        client.IsOnStandby
        ?? (
            _settings["target_session_attrs"] is "" or "prefer-standby"
            || (client.Role == ClientRole.Reader && _settings["reads"] is "declared" or "statement")
        );

    private void MakeObsolete(Predicate<HealthyClient> matches)
    {
        foreach (var client in Clients)
            client.IsObsolete |= matches(client);
    }

    /// <summary>With prefer-standby, the primary has the wrong role as soon as the standby is back.</summary>
    private bool IsObsolete(HealthyClient client) =>
        client.IsObsolete || (_settings["target_session_attrs"] == "prefer-standby" && client.IsOnStandby != true);

    /// <summary>False if the command has failed, which only a timeout may cause.</summary>
    private bool Command(string command)
    {
        var admin = _world.Login("alice", "pgbouncer");
        admin.SendQuery(command);
        _world.Run();
        PassUntil(() => admin.ResponseCount > 0, $"{command} has not returned");
        var error = admin.ReadResponse().Error;
        admin.Terminate();
        Assert.True(error is null || error.SqlState == SqlState.QueryCanceled, $"{command}: {error}");
        return error is null;
    }

    private void PassUntil(Func<bool> condition, string failure)
    {
        for (var deadline = _now + 15; !condition(); Pass(StepSeconds))
            Assert.True(_now < deadline, failure);
    }

    /// <summary>Lets the clients work. Those that are disconnected are judged, and connect again.</summary>
    private void Pass(double seconds)
    {
        for (var steps = (int)Math.Round(seconds / StepSeconds); steps > 0; steps--)
        {
            for (var i = 0; i < _clients.Length; i++)
            {
                var client = _clients[i] ??= new HealthyClient(_world, s_roles[i], ClientSettings, _random, _now);
                client.Step(_now);
                if (!client.IsClosed)
                    continue;
                Judge(client);
                client.Leave();
                _clients[i] = null;
            }

            _world.AdvanceSeconds(StepSeconds);
            _now += StepSeconds;
        }
    }

    private void Judge(HealthyClient client)
    {
        Record($"{client} is disconnected: {client.FatalError}");
        List<Occasion> occasions = [Occasion.Routine];
        if (_current.Concerns(client))
            occasions.Add(_current.Occasion);
        if (IsObsolete(client))
            occasions.Add(Occasion.Obsolete);
        if (IsObsolete(client) && _current.Occasion == Occasion.Pause)
            occasions.Add(Occasion.ObsoleteAndAwaited);
        if (
            HasTimedOut(client)
            || (client.IsAskedToReconnect && client.FatalError?.Message == StopRequest.Reconnect.Reason.Text)
        )
            occasions.Add(Occasion.Requested);

        var kind = GetKind(client);
        var reasons = occasions.FindAll(occasion => DisconnectTable.Allows(occasion, kind, client.IsBusy));
        Assert.True(reasons.Count > 0, $"The manual gives no reason to disconnect {client}: {client.FatalError}");
        Occasions.Add(reasons[0]);
    }

    /// <summary>The client has the error of a wait, and has waited for the shortest value that is drawn.</summary>
    private bool HasTimedOut(HealthyClient client)
    {
        var timeout = client.FatalError?.Message.Split(':', ' ')[0] switch
        {
            "queue_timeout" => 2,
            "query_wait_timeout" => 10,
            "client_login_timeout" => 60,
            _ => double.PositiveInfinity,
        };
        return _now - client.WaitingSince >= timeout - StepSeconds;
    }

    private ClientKind GetKind(HealthyClient client)
    {
        if (client.IsSession)
            return _settings["server_fast_close"] == "1" ? ClientKind.FastCloseSession : ClientKind.Session;
        return client.IsPinned || client.IsListener ? ClientKind.Pinned : ClientKind.Pooled;
    }

    private void DropUnestablished()
    {
        for (var i = 0; i < _clients.Length; i++)
        {
            if (_clients[i] is not { IsEstablished: false } client)
                continue;
            client.Leave();
            _clients[i] = null;
        }

        _world.Run();
    }

    private void AssertRecovered()
    {
        Assert.Contains(Clients, client => client.IsEstablished);
        foreach (var client in Clients)
            client.Leave();
        var lateClient = _world.BeginLogin(User);
        _world.AdvanceSeconds(2);
        lateClient.SendQuery("echo alive");
        _world.AdvanceSeconds(2);
        Assert.Equal("alive", lateClient.ReadResponse().Row);
        lateClient.Terminate();
        _process.CloseRemaining();
        _world.AssertClean();
    }

    private void Record(string text) => _history.Add($"{_now:F1} s: {text}");
}
