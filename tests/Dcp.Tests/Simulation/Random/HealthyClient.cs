using Dcp.Server.Config;
using Dcp.Wire;

namespace Dcp.Tests.Simulation.Random;

/// <summary>The work of a <see cref="HealthyClient"/>. It does only what its modes support.</summary>
internal enum ClientRole
{
    Writer,
    Reader,
    Pinning,
    Listener,
    Idle,
}

/// <summary>
/// One connection of an application that does nothing wrong. It checks each response, also against the modes of its
/// login, and keeps the facts that an <see cref="OperatorRun"/> needs to judge its end.
/// </summary>
internal sealed class HealthyClient
{
    private const string HostSql = "show in_hot_standby";

    private readonly SimClient _client;
    private readonly ClientRole _role;
    private readonly System.Random _random;
    private readonly PoolMode _mode;
    private readonly Queue<(string Sql, string? Row)> _script = [];
    private readonly string? _ownValue;
    private (string Sql, string? Row)? _pending;
    private bool _isInTransaction;
    private double _nextRequestAt;

    internal HealthyClient(World world, ClientRole role, PoolerSettings settings, System.Random random, double now)
    {
        (_role, _random, _mode, WaitingSince) = (role, random, settings.PoolMode, now);
        _client = world.BeginLogin(OperatorRun.User);
        var keepsState = IsSession || settings.SessionStateMode == SessionStateMode.Follow;
        if (role == ClientRole.Pinning && (keepsState || settings.SessionStateMode == SessionStateMode.Pin))
        {
            _script.Enqueue(("create temp table t", null));
            IsPinned = true;
        }

        IsListener = role == ClientRole.Listener && keepsState;
        if (IsListener)
            _script.Enqueue(("listen news", null));
        _ownValue = role == ClientRole.Writer && keepsState ? $"{random.Next(1000, 9999)}" : null;
        if (_ownValue is not null)
            _script.Enqueue(($"set statement_timeout to {_ownValue}", null));
        _script.Enqueue((HostSql, null));
    }

    internal ClientRole Role => _role;

    internal bool IsSession => _mode == PoolMode.Session;

    internal bool IsPinned { get; }

    internal bool IsListener { get; }

    /// <summary>The client has logged in and set up its session, so its modes are final.</summary>
    internal bool IsEstablished { get; private set; }

    /// <summary>The host of the server that the client keeps; null if it keeps none, or does not know yet.</summary>
    internal bool? IsOnStandby { get; private set; }

    /// <summary>An event has made the server that the client keeps obsolete.</summary>
    internal bool IsObsolete { get; set; }

    /// <summary>An event forbids the reuse of that server.</summary>
    internal bool HasUnreusableServer { get; set; }

    /// <summary>RECONNECT_CLIENTS applies to the client, which gets up to a minute to fall silent.</summary>
    internal bool IsAskedToReconnect { get; set; }

    internal bool IsBusy => _isInTransaction || WaitingSince is not null;

    /// <summary>The time of its login or request, if that has no response yet.</summary>
    internal double? WaitingSince { get; private set; }

    internal bool IsClosed => _client.IsClosed;

    internal ErrorFields? FatalError => _client.FatalError;

    internal void Leave() => _client.Terminate();

    /// <summary>Checks the response that has arrived, and sends the next request when it is due.</summary>
    internal void Step(double now)
    {
        if (_pending is { } request && _client.ResponseCount > 0)
            Check(request.Sql, request.Row, _client.ReadResponse(), now);
        if (_pending is not null || !_client.IsLoggedIn || IsClosed || now < _nextRequestAt)
            return;
        if (_script.Count == 0)
            PlanCall();
        _pending = _script.Dequeue();
        WaitingSince = now;
        if (_pending.Value.Sql.StartsWith("echo", StringComparison.Ordinal) && _random.Next(2) == 0)
            _client.SendExtended(_pending.Value.Sql);
        else
            _client.SendQuery(_pending.Value.Sql);
    }

    public override string ToString() =>
        $"{_role} {_client.Connection.LocalEndPoint} in {_mode} pooling (on standby: {IsOnStandby}, request: {_pending?.Sql})";

    private void PlanCall()
    {
        var token = $"t{_random.Next()}";
        var isTransaction =
            _role is ClientRole.Writer or ClientRole.Reader && _mode != PoolMode.Statement && _random.Next(2) == 0;
        if (isTransaction)
            _script.Enqueue((_role == ClientRole.Reader ? "begin read only" : "begin", null));
        _script.Enqueue(_role == ClientRole.Reader ? (ReadRoutingWorld.ReadSql, null) : ($"echo {token}", token));
        if (_ownValue is not null)
            _script.Enqueue(("show statement_timeout", _ownValue));
        if (isTransaction)
            _script.Enqueue(("commit", null));
    }

    private void Check(string sql, string? row, SimResponse response, double now)
    {
        var waitTime = now - WaitingSince;
        (_pending, WaitingSince) = (null, null);
        if (response.Error?.Message.StartsWith("queue_timeout", StringComparison.Ordinal) == true && waitTime >= 1.9)
        {
            RepeatFirst(sql, row);
            return;
        }

        Assert.True(response.Error is null, $"{this} got {response.Error} for {sql}");
        Assert.True(
            row is null || response.Row == row,
            $"{this} got {response.Rows.FirstOrDefault()} for {sql}, not {row}"
        );
        _isInTransaction = response.Status != TransactionStatus.Idle;
        if (sql == HostSql)
        {
            IsEstablished = true;
            IsOnStandby = IsSession || IsPinned ? response.Row == "on" : null;
        }

        if (_script.Count == 0)
            _nextRequestAt = now + (_random.NextDouble() * (_role is ClientRole.Writer or ClientRole.Reader ? 1 : 10));
    }

    private void RepeatFirst(string sql, string? row)
    {
        (string, string?)[] requests = [(sql, row), .. _script];
        _script.Clear();
        Array.ForEach(requests, _script.Enqueue);
    }
}
