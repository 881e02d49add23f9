using System.Net;
using Dcp.Server.Config;
using Dcp.Server.Config.Schema;
using Dcp.Server.Diagnostics;
using Dcp.Server.Frontends;
using Dcp.Server.Session;
using Dcp.Server.Takeover;

namespace Dcp.Server.Admin;

/// <summary>The console's access to the rest of the process. Any thread.</summary>
internal interface IPoolerControl
{
    SessionHost Host { get; }

    FrontendSet Frontends { get; }

    PoolDiagnostics Diagnostics { get; }

    /// <summary>Name and version of the program: <c>dcp 1.2.3</c>.</summary>
    string Version { get; }

    /// <summary>The console only has PgBouncer's columns and stats.</summary>
    bool UsesPgBouncerColumns { get; }

    string TransportName { get; }

    DateTimeOffset StartedAt { get; }

    bool IsShuttingDown { get; }

    /// <summary>The process runs under <c>dcp supervise</c>.</summary>
    bool IsSupervised { get; }

    /// <summary>Another process is taking over, or has done so.</summary>
    bool IsHandingOver { get; }

    /// <summary>That process has started, and gets all new clients. This cannot be undone.</summary>
    bool HasHandedOver { get; }

    /// <summary>The process that this one has taken over; null if there is none, or it has exited.</summary>
    OldProcess? OldProcess { get; }

    /// <summary>The other nodes; null without [cluster].</summary>
    IClusterControl? Cluster { get; }

    /// <summary>The service that knows which node has which address; null if there is none.</summary>
    IClusterManager? ClusterManager { get; }

    /// <summary>The files at the last start or reload.</summary>
    LoadedFiles LoadedFiles { get; }

    /// <summary>The sockets that listen for clients.</summary>
    IEnumerable<(EndPoint EndPoint, int Descriptor)> Listeners { get; }

    /// <summary>Returns true if dcp listens on this address from a [databases] entry.</summary>
    bool ListensOn(BindAddress address);

    /// <summary>
    /// Reloads the configuration and its files. Blocks, so do not call it on a reactor. Null if the new configuration
    /// applies; otherwise its problems, and the old one stays.
    /// </summary>
    IReadOnlyList<ConfigProblem>? Reload();

    /// <summary>Changes one setting until the next reload.</summary>
    SetResult Set(string name, string value);

    /// <summary>Allows another process to take over. False if one is already doing so.</summary>
    bool TryBeginHandover();

    /// <summary>
    /// Hands the process's sockets over to another process, through the Unix socket with this descriptor, and ends when
    /// none is left. A negative descriptor abandons the takeover, so that another process may try.
    /// </summary>
    void HandOver(int channelDescriptor);

    /// <summary>Begins a shutdown. A second call, or an immediate one, ends the process at once.</summary>
    void Shutdown(ShutdownMode mode);
}
