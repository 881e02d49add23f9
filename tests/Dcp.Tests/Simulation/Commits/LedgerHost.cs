using System.Net;
using Dcp.Net;
using Dcp.Server.Targets;
using Dcp.Simulation;
using Dcp.Tests.Simulation.Scripted;
using Dcp.Wire;

namespace Dcp.Tests.Simulation.Commits;

/// <summary>
/// A database host that knows few statements, but has real transactions. <see cref="ScriptedDatabase"/> commits each
/// statement of a batch separately and has no savepoints, so it cannot show what a client has lost.
/// </summary>
internal sealed class LedgerHost
{
    private readonly MemoryTransport _network;
    private readonly IPEndPoint _endPoint;
    private readonly FaultInjector _faults;
    private readonly List<Task> _tasks = [];
    private Listener? _listener;

    internal LedgerHost(MemoryTransport network, string address, Ledger ledger, FaultInjector faults, bool isStandby)
    {
        (_network, _endPoint, Ledger, _faults) = (network, new(IPAddress.Parse(address), 5432), ledger, faults);
        Defaults[TargetRole.DefaultReadOnlyParameter] = "off";
        SetRole(isStandby);
        Start();
    }

    internal Ledger Ledger { get; }

    internal bool IsStandby { get; private set; }

    internal Dictionary<string, string> Defaults { get; } = ScriptedParameters.CreateDefaults();

    internal ScriptedSchema Schema { get; } = new();

    internal List<LedgerBackend> Backends { get; } = [];

    /// <summary>As on a CockroachDB node, a request between transactions gets an error and does not run.</summary>
    internal bool IsDraining { get; set; }

    /// <summary>Gives the host a role on the next timeline. Its sessions stay, as in a promotion.</summary>
    internal void SetRole(bool isStandby)
    {
        IsStandby = isStandby;
        Defaults[TargetRole.HotStandbyParameter] = isStandby ? "on" : "off";
        Schema.Wal = new WalPosition(isStandby, 100, ++Schema.Timeline);
    }

    internal void Start()
    {
        IsDraining = false;
        _listener ??= _network.ListenOnTestReactor(_endPoint, connection => _tasks.Add(ServeAsync(connection)));
    }

    /// <summary>Refuses new connections, and ends all sessions with the error, or without any if it is null.</summary>
    internal void Stop(ErrorFields? error)
    {
        if (_listener is not null)
            _tasks.Add(_listener.UnbindAsync().AsTask());
        _listener = null;
        foreach (var backend in Backends.ToArray())
            backend.Kill(error);
    }

    internal void ThrowIfFaulted()
    {
        if (_tasks.Find(task => task.IsFaulted) is { Exception: { } exception })
            throw exception;
    }

    private async Task ServeAsync(Connection connection)
    {
        Signal signal = new(connection.Reactor);
        connection.Owner = signal;
        using MessageAssembler assembler = new(ushort.MaxValue);
        var packet = await ScriptedStartup.ReadAsync(connection, signal, assembler);
        if (packet?.Kind == StartupKind.Startup && _listener is not null)
        {
            LedgerBackend backend = new(this, _faults.CreateLink(connection, signal));
            Backends.Add(backend);
            await backend.RunAsync();
            Backends.Remove(backend);
            return;
        }

        if (packet?.Kind == StartupKind.CancelRequest)
            Backends.Find(backend => backend.Link.ProcessId == packet.ProcessId)?.Cancel();
        connection.Reactor.Post(connection.Close);
    }
}
