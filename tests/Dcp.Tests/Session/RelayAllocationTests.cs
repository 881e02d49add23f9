using System.Net;
using System.Net.Sockets;
using System.Text;
using Dcp.Net;
using Dcp.Server.Config;
using Dcp.Server.Hosting;
using Dcp.SystemTests.Support;
using Dcp.Tests.Net.Uring;
using Dcp.Wire;
using Microsoft.Extensions.Logging.Abstractions;

namespace Dcp.Tests.Session;

/// <summary>
/// Measures a whole pooler on real sockets. The database answers every query with the same bytes, and each client sends
/// application_name, which the pooler sets on each server. The runtime counts the allocations of the reactor's thread;
/// clients and database run on other threads.
/// </summary>
public sealed class RelayAllocationTests
{
    private const int SmallClientCount = 3;
    private const int LargeClientCount = 16;
    private const int WarmupTransactions = 500;

    /// <summary>
    /// Heartbeats add to the cost of some rounds, more often on slow machines. So the cheapest round counts, and
    /// measuring stops at the first round within the limit.
    /// </summary>
    private const int MaxRounds = 50;

    /// <summary>The total over all clients.</summary>
    private const int TransactionsPerRound = 1600;

    /// <summary>
    /// The allowance per round, for the measurement's own allocations. One minimal object (24 bytes) per transaction
    /// would exceed it more than four times.
    /// </summary>
    private const int MaxAllocatedBytes = 8 * 1024;

    /// <summary>
    /// Settings that keep lag polls out of a round and all reads on the standby, even on a slow machine.
    /// </summary>
    private const string LongLagSettings = "lag_inter=10s reads_wait=30s max_lag=60s";

    [Theory]
    [InlineData(1, 1, Protocol.Simple)]
    [InlineData(1, SmallClientCount, Protocol.Simple)]
    [InlineData(SmallClientCount, SmallClientCount, Protocol.Simple)]
    [InlineData(SmallClientCount, LargeClientCount, Protocol.Simple)]
    [InlineData(1, 1, Protocol.Extended)]
    [InlineData(1, SmallClientCount, Protocol.Extended)]
    [InlineData(SmallClientCount, SmallClientCount, Protocol.Extended)]
    [InlineData(SmallClientCount, LargeClientCount, Protocol.Extended)]
    [InlineData(1, 1, Protocol.Prepared)]
    [InlineData(1, SmallClientCount, Protocol.Prepared)]
    [InlineData(SmallClientCount, SmallClientCount, Protocol.Prepared)]
    [InlineData(SmallClientCount, LargeClientCount, Protocol.Prepared)]
    public async Task A_transaction_in_steady_state_allocates_nothing(int poolSize, int clients, Protocol protocol)
    {
        OptimizedBuild.Require();
        var (allocated, _) = await MeasureCostAsync(poolSize, clients, protocol, cost =>
            cost.Allocated <= MaxAllocatedBytes
        );

        Assert.True(
            allocated <= MaxAllocatedBytes,
            $"{allocated} bytes for {clients * GetTransactionsPerClient(clients)} transactions"
        );
    }

    [Theory]
    [InlineData(Protocol.Simple)]
    [InlineData(Protocol.Extended)]
    [InlineData(Protocol.Prepared)]
    public async Task An_already_tracked_statement_allocates_nothing(Protocol protocol)
    {
        OptimizedBuild.Require();
        var (allocated, _) = await MeasureCostAsync(
            SmallClientCount,
            SmallClientCount,
            protocol,
            cost => cost.Allocated <= MaxAllocatedBytes,
            "track_statements = 1\nlog_slow_statements = 60"
        );

        Assert.True(
            allocated <= MaxAllocatedBytes,
            $"{allocated} bytes for {SmallClientCount * GetTransactionsPerClient(SmallClientCount)} transactions"
        );
    }

    [Theory]
    [InlineData(Protocol.Simple, "transaction_state = ignore")]
    [InlineData(Protocol.Prepared, "transaction_state = ignore")]
    [InlineData(Protocol.Extended, "pool_mode = session")]
    [InlineData(Protocol.Prepared, "pool_mode = session")]
    public async Task An_observed_transaction_allocates_nothing(Protocol protocol, string settings)
    {
        OptimizedBuild.Require();
        var (allocated, _) = await MeasureCostAsync(
            SmallClientCount,
            SmallClientCount,
            protocol,
            cost => cost.Allocated <= MaxAllocatedBytes,
            $"observe_traffic = 1\n{settings}"
        );

        Assert.InRange(allocated, 0, MaxAllocatedBytes);
    }

    [Theory]
    [InlineData(Protocol.Simple)]
    [InlineData(Protocol.Extended)]
    [InlineData(Protocol.Prepared)]
    public async Task A_read_on_a_standby_allocates_nothing(Protocol protocol)
    {
        OptimizedBuild.Require();
        using CannedDatabase standby = new(isStandby: true);
        var (allocated, _) = await MeasureCostAsync(
            SmallClientCount,
            SmallClientCount,
            protocol,
            cost => cost.Allocated <= MaxAllocatedBytes,
            standby: standby
        );

        Assert.InRange(standby.RequestCount, WarmupTransactions + TransactionsPerRound, int.MaxValue);
        Assert.True(
            allocated <= MaxAllocatedBytes,
            $"{allocated} bytes for {SmallClientCount * GetTransactionsPerClient(SmallClientCount)} transactions"
        );
    }

    [Theory]
    [InlineData(Protocol.Simple)]
    [InlineData(Protocol.Extended)]
    [InlineData(Protocol.Prepared)]
    public async Task A_packet_of_reads_allocates_nothing(Protocol protocol)
    {
        OptimizedBuild.Require();
        using CannedDatabase database = new() { AllowsFollowers = true };
        var (allocated, _) = await MeasureCostAsync(
            poolSize: 1,
            LargeClientCount,
            protocol,
            cost => cost.Allocated <= MaxAllocatedBytes,
            primary: database
        );

        Assert.InRange(database.GuardCount, TransactionsPerRound, int.MaxValue);
        Assert.InRange(allocated, 0, MaxAllocatedBytes);
    }

    /// <summary>
    /// One call sends the query and waits for the response; the other sends the response and waits for the next query.
    /// A split message costs one more. With several clients, one call serves all that are ready.
    /// </summary>
    [UringTheory]
    [InlineData(1, Protocol.Simple)]
    [InlineData(LargeClientCount, Protocol.Simple)]
    [InlineData(1, Protocol.Extended)]
    [InlineData(LargeClientCount, Protocol.Extended)]
    [InlineData(1, Protocol.Prepared)]
    [InlineData(LargeClientCount, Protocol.Prepared)]
    public async Task A_transaction_takes_two_system_calls_at_most(int clients, Protocol protocol)
    {
        var transactions = clients * GetTransactionsPerClient(clients);
        var maxCalls = (transactions * 2) + (transactions / 10);

        var (_, calls) = await MeasureCostAsync(clients, clients, protocol, cost => cost.Calls <= maxCalls);

        Assert.InRange(calls, clients == 1 ? transactions : 1, maxCalls);
    }

    /// <summary>
    /// Bytes allocated and system calls made on the reactor in steady state: the minimum over all rounds, stopping at
    /// the first that is low enough.
    /// </summary>
    private static async Task<(long Allocated, long Calls)> MeasureCostAsync(
        int poolSize,
        int clientCount,
        Protocol protocol,
        Predicate<(long Allocated, long Calls)> isWithinLimit,
        string settings = "",
        CannedDatabase? standby = null,
        CannedDatabase? primary = null
    )
    {
        using var database = primary ?? new();
        await using var transport = TransportFactory.Create(new TransportSettings { ReactorCount = 1 });
        var hosts = standby is null
            ? $"host=127.0.0.1 port={database.Port}"
            : $"host=127.0.0.1,127.0.0.1 port={database.Port},{standby.Port} reads=statement {LongLagSettings}";
        settings += database.AllowsFollowers ? "" : "\npipeline_reads = 0";
        var config = CreateConfig(hosts, Ports.Reserve(), poolSize, settings);
        await using Pooler pooler = new(config, transport, NullLogger.Instance);
        await pooler.StartAsync();
        var address = (IPEndPoint)pooler.EndPoints.First();
        var clients = Enumerable.Range(0, clientCount).Select(_ => new CannedClient(address, protocol)).ToArray();
        // A new client reads from the primary at first. Warm up until all reads go to the standby.
        int standbyRequestsBefore;
        do
        {
            standbyRequestsBefore = standby?.RequestCount ?? 0;
            await RunAsync(clients, WarmupTransactions);
        } while (
            standby is not null && standby.RequestCount - standbyRequestsBefore < WarmupTransactions * clientCount
        );

        var (allocated, calls) = (long.MaxValue, long.MaxValue);
        for (var round = 0; round < MaxRounds && !isWithinLimit((allocated, calls)); round++)
        {
            var start = await ReadCountersAsync(transport.Reactors[0]);
            await RunAsync(clients, GetTransactionsPerClient(clientCount));
            var end = await ReadCountersAsync(transport.Reactors[0]);
            (allocated, calls) = (
                Math.Min(allocated, end.Allocated - start.Allocated),
                Math.Min(calls, end.Calls - start.Calls)
            );
        }

        foreach (var client in clients)
            client.Dispose();
        return (allocated, calls);
    }

    /// <summary>Divides a round evenly, so that the total does not depend on the number of clients.</summary>
    private static int GetTransactionsPerClient(int clients) => TransactionsPerRound / clients;

    /// <summary>Protocols for a transaction, as in pgbench.</summary>
    public enum Protocol
    {
        Simple,

        /// <summary>Parse, Bind, Execute of the unnamed statement.</summary>
        Extended,

        /// <summary>Bind and Execute of a statement with a name.</summary>
        Prepared,
    }

    private static Task RunAsync(CannedClient[] clients, int transactions) =>
        Task.WhenAll(
            clients.Select(client =>
                Task.Factory.StartNew(
                    () => client.Run(transactions),
                    CancellationToken.None,
                    TaskCreationOptions.LongRunning,
                    TaskScheduler.Default
                )
            )
        );

    private static Task<(long Allocated, long Calls)> ReadCountersAsync(Reactor reactor)
    {
        TaskCompletionSource<(long, long)> done = new(TaskCreationOptions.RunContinuationsAsynchronously);
        reactor.Post(() => done.SetResult((GC.GetAllocatedBytesForCurrentThread(), reactor.SyscallCount)));
        return done.Task;
    }

    private static DcpConfig CreateConfig(string hosts, int port, int poolSize, string settings)
    {
        var (config, problems) = ConfigLoader.LoadText(
            $"""
            [databases]
            app = {hosts} user=app
            [pgbouncer]
            listen_addr = 127.0.0.1
            listen_port = {port}
            unix_socket_dir =
            auth_type = any
            pool_mode = transaction
            default_pool_size = {poolSize}
            server_tls_sslmode = disable
            {settings}
            """,
            "test.ini"
        );
        return config ?? throw new InvalidOperationException(string.Join('\n', problems));
    }

    /// <summary>Frames a body as a protocol message.</summary>
    private static byte[] Message(char type, string body) =>
        [
            (byte)type,
            .. BitConverter.GetBytes(IPAddress.HostToNetworkOrder(body.Length + 4)),
            .. Encoding.Latin1.GetBytes(body),
        ];

    private static readonly byte[] s_commandComplete = Message('C', "SELECT 1\0");

    private static readonly byte[] s_rowAndComplete = [.. Message('D', "\0\u0001\0\0\0\u00011"), .. s_commandComplete];

    private static readonly byte[] s_queryResponse = [.. s_rowAndComplete, .. Message('Z', "I")];

    private static readonly byte[] s_bind = Message('B', "\0mine\0\0\0\0\0\0\0");

    private sealed class CannedClient : IDisposable
    {
        private readonly Socket _socket = new(SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
        private readonly byte[] _query;
        private readonly byte[] _response;
        private readonly byte[] _buffer = new byte[4096];

        internal CannedClient(IPEndPoint address, Protocol protocol)
        {
            byte[] bindAndExecute = [.. s_bind, .. Message('E', "\0\0\0\0\0"), .. Message('S', "")];
            (_query, _response) = protocol switch
            {
                Protocol.Simple => (Message('Q', "select 1\0"), s_queryResponse),
                Protocol.Extended => (
                    [
                        .. Message('P', "\0select 1\0\0\0"),
                        .. Message('B', "\0\0\0\0\0\0\0\0"),
                        .. bindAndExecute[s_bind.Length..],
                    ],
                    [.. Message('1', ""), .. Message('2', ""), .. s_queryResponse]
                ),
                _ => (bindAndExecute, [.. Message('2', ""), .. s_queryResponse]),
            };
            _socket.Connect(address);
            System.Buffers.ArrayBufferWriter<byte> startup = new();
            FrontendMessages.WriteStartupMessage(
                startup,
                StartupCode.Protocol30,
                [new("user", "app"), new("database", "app"), new("application_name", "test")]
            );
            _socket.Send(startup.WrittenSpan);
            var filled = 0;
            do filled += Receive(filled);
            while (!_buffer.AsSpan(0, filled).EndsWith(Message('Z', "I")));
            if (protocol == Protocol.Prepared)
                RoundTrip(
                    [.. Message('P', "mine\0select 1\0\0\0"), .. Message('S', "")],
                    [.. Message('1', ""), .. Message('Z', "I")]
                );
        }

        internal void Run(int transactions)
        {
            for (var i = 0; i < transactions; i++)
                RoundTrip(_query, _response);
        }

        private void RoundTrip(byte[] query, byte[] response)
        {
            _socket.Send(query);
            for (var filled = 0; filled < response.Length; )
                filled += Receive(filled);
            Assert.Equal(response, _buffer.AsSpan(0, response.Length).ToArray());
        }

        private int Receive(int offset)
        {
            var bytesRead = _socket.Receive(_buffer.AsSpan(offset));
            return bytesRead > 0 ? bytesRead : throw new IOException("the pooler closed the connection");
        }

        public void Dispose() => _socket.Dispose();
    }

    private sealed class CannedDatabase : IDisposable
    {
        private const string StartTime = "7";

        private readonly TcpListener _listener = new(IPAddress.Loopback, 0);
        private readonly bool _isStandby;
        private int _requestCount;
        private int _guardCount;

        internal CannedDatabase(bool isStandby = false)
        {
            _isStandby = isStandby;
            _listener.Start();
            StartThread(Accept);
        }

        internal int Port => ((IPEndPoint)_listener.LocalEndpoint).Port;

        internal int RequestCount => Volatile.Read(ref _requestCount);

        /// <summary>Its detector works, without which no read follows another. Only for one connection.</summary>
        internal bool AllowsFollowers { get; init; }

        internal int GuardCount => Volatile.Read(ref _guardCount);

        private string InHotStandbyValue => _isStandby ? "on" : "off";

        public void Dispose() => _listener.Dispose();

        private static void StartThread(ThreadStart work) => new Thread(work) { IsBackground = true }.Start();

        private void Accept()
        {
            try
            {
                while (true)
                {
                    var socket = _listener.AcceptSocket();
                    socket.NoDelay = true;
                    StartThread(() => Serve(socket));
                }
            }
            catch (Exception e) when (e is SocketException or InvalidOperationException)
            {
                // The test is over: a disposed listener throws either exception.
            }
        }

        /// <summary>Builds the response to a sequence of complete messages.</summary>
        private byte[] Respond(ReadOnlySpan<byte> messages)
        {
            List<byte> response = [];
            var isSampleBound = false;
            while (!messages.IsEmpty)
            {
                var length = 1 + System.Buffers.Binary.BinaryPrimitives.ReadInt32BigEndian(messages[1..]);
                var message = messages[..length];
                var isGuard = message[0] is (byte)'E' or (byte)'Q' && IsGuard(message);
                if (isGuard)
                    Interlocked.Increment(ref _guardCount);
                if (message[0] == 'B')
                    isSampleBound = message.IndexOf("_changes\0"u8) >= 0;

                response.AddRange(
                    messages[0] switch
                    {
                        (byte)'E' when isGuard => Message('C', "SELECT 0\0"),
                        (byte)'Q' when isGuard =>
                        [
                            .. s_queryResponse[..^6],
                            .. Message('T', "\0\0"),
                            .. Message('C', "SELECT 0\0"),
                            .. Message('Z', "I"),
                        ],
                        (byte)'E' when isSampleBound => Row("1 1 0 1 1 t".Split(' ')),
                        (byte)'Q' when AllowsFollowers && messages.IndexOf("pg_conf_load_time"u8) >= 0 => LoginResponse,
                        (byte)'P' => Message('1', ""),
                        (byte)'B' when message.IndexOf("application_name"u8) >= 0 =>
                        [
                            .. Message('2', ""),
                            .. Message('S', "application_name\0test\0"),
                        ],
                        (byte)'B' => Message('2', ""),
                        (byte)'D' when messages[5] == 'S' => [.. Message('t', "\0\0"), .. Message('n', "")],
                        (byte)'C' => Message('3', ""),
                        (byte)'E' => s_rowAndComplete,
                        (byte)'S' => Message('Z', "I"),
                        (byte)'Q' when messages.IndexOf("pg_walfile_name(p)"u8) >= 0 => IdentityResponse,
                        (byte)'Q' when messages.IndexOf("_lsn()"u8) >= 0 => WalPositionResponse,
                        (byte)'Q' when messages.IndexOf("txid_snapshot_xmin"u8) >= 0 => RowResponse(
                            "n",
                            "1",
                            "",
                            "0",
                            ""
                        ),
                        (byte)'Q' when messages.IndexOf("postmaster_start_time"u8) >= 0 => RowResponse(StartTime),
                        (byte)'Q' => s_queryResponse,
                        _ => [],
                    }
                );

                messages = messages[length..];
            }

            Interlocked.Increment(ref _requestCount);
            return [.. response];
        }

        private static bool IsGuard(ReadOnlySpan<byte> message) =>
            message.IndexOf("_inline\0"u8) >= 0 || message.IndexOf("WHERE pg_catalog.int84div("u8) >= 0;

        /// <summary>The role, the identity, the detector, and the origin.</summary>
        private static byte[] LoginResponse =>
            [
                .. Row("f", "off"),
                .. ((string[])[StartTime, "1", "5"]).SelectMany(cell => Row(cell)),
                .. Row("0 1 0 0 1 t 1 1 0 1 1 t".Split(' ')),
                .. ((string[])["1:1:", "1"]).SelectMany(cell => Row(cell)),
                .. Row("0", "t", "f", "t", "t"),
                .. RowResponse("public"),
            ];

        /// <summary>The response to a WAL poll. The position never advances.</summary>
        private byte[] WalPositionResponse =>
            RowResponse(_isStandby ? "t" : "f", "0/10", "0/10", "1:1:", "00000001", "1", "200ms", "f", StartTime, "on");

        /// <summary>The role, the timelines, the replay and the start time.</summary>
        private byte[] IdentityResponse =>
            [
                .. Row(_isStandby ? "t" : "f", "off"),
                .. Row("00000001", "0/10"),
                .. Row("00000001"),
                .. Row("0/10", "0/10"),
                .. RowResponse(StartTime),
            ];

        private static byte[] RowResponse(params string[] cells) => [.. Row(cells), .. Message('Z', "I")];

        private static byte[] Row(params string[] cells)
        {
            var row = string.Concat(cells.Select(cell => $"\0\0\0{(char)cell.Length}{cell}"));
            return [.. Message('D', $"\0{(char)cells.Length}{row}"), .. s_commandComplete];
        }

        private void Serve(Socket socket)
        {
            using (socket)
            {
                // Large enough to receive the longest internal query in one piece.
                var buffer = new byte[64 * 1024];
                try
                {
                    socket.Receive(buffer);
                    socket.Send([
                        .. Message('R', "\0\0\0\0"),
                        .. Message('S', "server_version\015.0\0"),
                        .. Message('S', "client_encoding\0UTF8\0"),
                        .. Message('S', "DateStyle\0ISO, MDY\0"),
                        .. Message('S', "application_name\0\0"),
                        .. Message('S', $"in_hot_standby\0{InHotStandbyValue}\0"),
                        .. Message('S', "default_transaction_read_only\0off\0"),
                        .. Message('K', "\0\0\0\u0001\0\0\0\u0002"),
                        .. Message('Z', "I"),
                    ]);
                    for (int length; (length = socket.Receive(buffer)) > 0; )
                        socket.Send(Respond(buffer.AsSpan(0, length)));
                }
                catch (SocketException)
                {
                    // The pooler has closed the connection at the end of the test.
                }
            }
        }
    }
}
