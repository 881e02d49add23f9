using System.Buffers.Binary;
using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;
using Dcp.SystemTests.Support;
using Npgsql;

namespace Dcp.SystemTests.Cockroach.Fake;

/// <summary>
/// A fake for a CockroachDB cluster: several nodes in front of one real PostgreSQL, which imitate CockroachDB's
/// protocol, health endpoint, drain and metrics according to its documentation and source. Results that were found with
/// it must say so. SQL is PostgreSQL's, except for <see cref="FakeStatementRewriter"/>, <see cref="FakeSettings"/> and
/// <see cref="FakeTransactions"/>. Nodes are on 127.0.0.11 and up, all on the same two ports.
/// </summary>
internal sealed class FakeCluster : IDisposable
{
    private const int CancelRequestCode = 80877102;
    private const int FirstHostOctet = 11;

    private readonly ConcurrentDictionary<ulong, (FakeNode Node, FakeSession Session)> _sessionsByKey = new();
    private readonly List<FakeNode> _nodes = [];

    /// <summary>Connections to PostgreSQL whose sessions are on their way from one node to another.</summary>
    private readonly ConcurrentDictionary<string, TaskCompletionSource<Socket>> _migrations = new();

    internal FakeCluster(int databasePort, FakeClusterOptions? options = null)
    {
        DatabasePort = databasePort;
        Options = options ?? new FakeClusterOptions();
        Version = new FakeVersion(Options.Version);
        RetryErrorRate = Options.RetryErrorRate;
        for (var i = 0; i < Options.NodeCount; i++)
            AddNode();
    }

    internal FakeClusterOptions Options { get; }

    internal FakeVersion Version { get; }

    /// <summary>PostgreSQL's port.</summary>
    internal int DatabasePort { get; }

    internal int Port { get; } = Ports.Reserve();

    internal int HttpPort { get; } = Ports.Reserve();

    internal IReadOnlyList<FakeNode> Nodes => _nodes;

    /// <summary>The SQL address of the first node.</summary>
    internal IPEndPoint Address => new(_nodes[0].Address, Port);

    /// <summary>The nodes' addresses as dcp's configuration has them.</summary>
    internal string Hosts => string.Join(',', _nodes.Select(node => node.Address));

    /// <summary>
    /// Options for a pool's entry: the nodes' addresses, and those of their health checks. Time limits are long, so
    /// that a busy test process does not make a node look dead.
    /// </summary>
    internal string EntryOptions =>
        $"host={Hosts} port={Port} flavor=cockroachdb check=http://:{HttpPort}/health?ready=1 check_timeout=30s";

    internal async Task<bool> HasUserAsync(string user)
    {
        if (Users.All.ContainsKey(user))
            return true;
        await using var connection = await Connections.OpenAsync(DatabasePort, "postgres", Users.Admin);
        await using NpgsqlCommand command = new("select 1 from pg_roles where rolname = $1", connection);
        command.Parameters.AddWithValue(user);
        return await command.ExecuteScalarAsync() is not null;
    }

    /// <summary>The share of statements, 0 to 1, that fail with 40001. May be changed at any time.</summary>
    internal double RetryErrorRate { get; set; }

    /// <summary>Chooses the statements that meet an unlicensed cluster's limit on open transactions.</summary>
    internal Func<string, bool> Throttles { get; set; } = _ => false;

    /// <summary>Number of cancel requests that arrived at a node other than the session's.</summary>
    internal int ForwardedCancelCount => Volatile.Read(ref _forwardedCancelCount);

    private int _forwardedCancelCount;

    /// <summary>Adds a node and starts it.</summary>
    internal FakeNode AddNode()
    {
        var id = _nodes.Count + 1;
        var locality = Options.Localities[Math.Min(id, Options.Localities.Count) - 1];
        FakeNode node = new(this, id, new IPAddress([127, 0, 0, (byte)(FirstHostOctet + _nodes.Count)]), locality);
        node.Start();
        _nodes.Add(node);
        return node;
    }

    public void Dispose()
    {
        foreach (var node in _nodes)
            node.Kill();
        foreach (var migration in _migrations.Values.Where(migration => migration.Task.IsCompletedSuccessfully))
            migration.Task.Result.Dispose();
    }

    /// <summary>Offers this connection's session for migration, under a name.</summary>
    internal void ExportSession(string name, Socket server) => GetMigration(name).TrySetResult(server);

    /// <summary>Takes over the named session, waiting until its old node has exported it.</summary>
    internal async Task<Socket> ImportSessionAsync(string name)
    {
        var server = await GetMigration(name).Task;
        _migrations.TryRemove(name, out _);
        return server;
    }

    private TaskCompletionSource<Socket> GetMigration(string name) =>
        _migrations.GetOrAdd(name, _ => new TaskCompletionSource<Socket>(
            TaskCreationOptions.RunContinuationsAsynchronously
        ));

    internal ulong Register(FakeNode node, FakeSession session)
    {
        ulong key;
        do key = FakeCancelKey.Create(node.Id);
        while (!_sessionsByKey.TryAdd(key, (node, session)));
        return key;
    }

    internal void Unregister(FakeSession session) => _sessionsByKey.TryRemove(session.CancelKey, out _);

    /// <summary>Forwards a cancel request from any node to the node whose id is in the key.</summary>
    internal async Task CancelAsync(FakeNode receivingNode, ulong key)
    {
        var owningNode = _nodes.Find(node => node.Id == FakeCancelKey.GetNodeId(key));
        if (
            owningNode is null
            || owningNode.Phase == FakeNodePhase.Down
            || !_sessionsByKey.TryGetValue(key, out (FakeNode, FakeSession Session) found)
        )
            return;
        if (!ReferenceEquals(owningNode, receivingNode))
            Interlocked.Increment(ref _forwardedCancelCount);
        var body = new byte[4 + found.Session.ServerCancelKey.Length];
        BinaryPrimitives.WriteInt32BigEndian(body, CancelRequestCode);
        found.Session.ServerCancelKey.CopyTo(body, 4);
        using Socket socket = new(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        await socket.ConnectAsync(IPAddress.Loopback, DatabasePort);
        await socket.SendAsync(FakeMessages.CreatePacket(body), SocketFlags.None);
        await socket.ReceiveAsync(new byte[1], SocketFlags.None);
    }
}
