using System.Buffers;
using System.Buffers.Binary;
using System.Net;
using System.Net.Sockets;
using System.Text;
using Dcp.Server.Config;
using Dcp.Server.Hosting;
using Dcp.Simulation;
using Dcp.Tests.Net.Memory;
using Dcp.Wire;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;

namespace Dcp.Tests.Admin;

/// <summary>
/// A whole pooler in memory, with a database that accepts all logins and answers every query at once.
/// </summary>
internal sealed class PoolerHarness : IAsyncDisposable
{
    internal const string BaseConfig = """
        [databases]
        app = host=10.0.0.1 port=5432 user=app
        list = host=10.0.0.1,10.0.0.2 port=5432 user=app pool_size=3 pool_mode=session load_balance_hosts=disable
        [users]
        limited = pool_size=7 max_user_connections=9 pool_mode=statement
        [pgbouncer]
        auth_type = any
        admin_users = boss
        stats_users = watcher
        pool_mode = transaction
        listen_addr = 10.0.0.9
        listen_port = 6432
        server_keepalive_timeout = 0
        unix_socket_dir = /run/dcp
        """;

    private static readonly IPEndPoint s_tcpEndPoint = new(IPAddress.Parse("10.0.0.9"), 6432);
    private static readonly UnixDomainSocketEndPoint s_unixEndPoint = new("/run/dcp/.s.PGSQL.6432");

    private PoolerHarness(MemoryTransport transport, Pooler pooler)
    {
        Transport = transport;
        Pooler = pooler;
    }

    internal MemoryTransport Transport { get; }

    internal Pooler Pooler { get; }

    /// <summary>Connections that the database has accepted, in order.</summary>
    internal List<MemoryPeer> Servers { get; } = [];

    internal static async Task<PoolerHarness> StartAsync(
        string extraSettings = "",
        int reactors = 1,
        string? configFile = null,
        int? seed = null,
        ILogger? logger = null
    )
    {
        MemoryTransport transport = new(new MemorySettings { ReactorCount = reactors, Seed = seed });
        var (config, problems) = ConfigLoader.LoadText($"{BaseConfig}\n{extraSettings}", configFile ?? "t.ini");
        Assert.DoesNotContain(problems, problem => problem.Severity == ProblemSeverity.Error);
        PoolerHarness harness = new(
            transport,
            new Pooler(config!, transport, logger ?? NullLogger.Instance, configFile)
        );
        MemoryPeer.Listen(transport, new IPEndPoint(IPAddress.Parse("10.0.0.1"), 5432), harness.AcceptServer);
        await harness.Pooler.StartAsync();
        transport.Run();
        return harness;
    }

    /// <summary>A client that has logged in.</summary>
    internal ConsoleClient Connect(
        string user = "boss",
        string database = "pgbouncer",
        bool unix = false,
        params (string, string)[] parameters
    )
    {
        ConsoleClient client = new(this, MemoryPeer.Connect(Transport, unix ? s_unixEndPoint : s_tcpEndPoint));
        client.LogIn(user, database, parameters);
        return client;
    }

    /// <summary>Sends a cancel request, with the key from BackendKeyData (process id, then secret).</summary>
    internal void Cancel(byte[] key)
    {
        ArrayBufferWriter<byte> output = new();
        FrontendMessages.WriteCancelRequest(output, BinaryPrimitives.ReadInt32BigEndian(key), key.AsSpan(4));
        var peer = MemoryPeer.Connect(Transport, s_tcpEndPoint);
        peer.Write(output.WrittenSpan);
        Transport.Run();
    }

    /// <summary>Stops the pooler, and asserts that nothing has leaked.</summary>
    public async ValueTask DisposeAsync()
    {
        await Pooler.DisposeAsync();
        Sessions.AssertNothingLeft(Transport);
    }

    private void AcceptServer(MemoryPeer server)
    {
        Servers.Add(server);
        FakeBackend database = new();
        server.ActivityHandler = _ => server.Write(database.Respond(server.ReadBuffered(server.Available)));
    }

    /// <summary>The server side of one connection. Input may arrive in any pieces.</summary>
    private sealed class FakeBackend : IDisposable
    {
        private readonly MessageAssembler _assembler = new(64 * 1024);
        private bool _isLoggedIn;

        public void Dispose() => _assembler.Dispose();

        internal byte[] Respond(ReadOnlySpan<byte> bytes)
        {
            ArrayBufferWriter<byte> response = new();
            while (!bytes.IsEmpty)
            {
                int consumed;
                if (_isLoggedIn)
                {
                    var result = _assembler.Next(bytes, out consumed, out var type, out var body);
                    if (result == AssembleResult.Message)
                        HandleMessage((FrontendCode)type, body, response);
                }
                else if (_assembler.NextStartup(bytes, out consumed, out var packet) == AssembleResult.Message)
                {
                    HandleStartup(packet, response);
                }

                bytes = bytes[consumed..];
            }

            return response.WrittenSpan.ToArray();
        }

        private void HandleStartup(ReadOnlySpan<byte> packet, ArrayBufferWriter<byte> response)
        {
            if (BinaryPrimitives.ReadInt32BigEndian(packet) == StartupCode.SslRequest)
            {
                response.Write("N"u8);
                return;
            }

            _isLoggedIn = true;
            BackendMessages.WriteAuthenticationOk(response);
            BackendMessages.WriteParameterStatus(response, "server_version", "15.0");
            BackendMessages.WriteBackendKeyData(response, 4711, [1, 2, 3, 4]);
            BackendMessages.WriteReadyForQuery(response, TransactionStatus.Idle);
        }

        private static void HandleMessage(FrontendCode type, ReadOnlySpan<byte> body, ArrayBufferWriter<byte> response)
        {
            // A server is reset between logins with these messages.
            if (type is FrontendCode.Parse or FrontendCode.Bind)
                response.Write<byte>([
                    (byte)(type == FrontendCode.Parse ? BackendCode.ParseComplete : BackendCode.BindComplete),
                    0,
                    0,
                    0,
                    4,
                ]);
            else if (type == FrontendCode.Execute)
                BackendMessages.WriteCommandComplete(response, "SET");

            if (type != FrontendCode.Query)
                return;

            var sql = Encoding.UTF8.GetString(body[..^1]);

            // An empty catalog.
            if (sql.Contains("txid_snapshot_xmin", StringComparison.Ordinal))
                BackendMessages.WriteDataRow(response, "n", "1", "", "0", "");

            BackendMessages.WriteCommandComplete(response, sql);
            BackendMessages.WriteReadyForQuery(
                response,
                sql == "BEGIN" ? TransactionStatus.InTransaction : TransactionStatus.Idle
            );
        }
    }
}
