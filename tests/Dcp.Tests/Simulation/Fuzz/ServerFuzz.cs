using System.Net;
using System.Text;
using Dcp.Wire;

namespace Dcp.Tests.Simulation.Fuzz;

/// <summary>
/// A database that answers some of its clients with corrupted streams. Each stream carries the client's token, which
/// the next client of the same server must not see.
/// </summary>
internal sealed class ServerFuzz(Mutator mutator) : FuzzRun(mutator)
{
    private static readonly IPEndPoint s_databaseEndPoint = new(IPAddress.Parse("10.0.0.2"), 5432);

    private readonly List<MemoryPeer> _servers = [];
    private bool _corruptsLogins;

    protected override WorldOptions Options =>
        new()
        {
            Databases = "app = host=10.0.0.1\nevil = host=10.0.0.2",
            Settings =
                "default_pool_size = 1\nserver_tls_sslmode = disable\nabandoned_timeout = 15\n"
                // This database has no catalog. So with tracking, a state query follows each response, and stumbles
                // over any stray bytes before the next client can.
                + $"transaction_state = {(SharesParameters ? "ignore" : "follow")}",
            ReactorCount = Seed % 3 == 0 ? 2 : 1,
        };

    protected override string DatabaseName => "evil";

    /// <summary>
    /// Covers the timeouts that free a server after a truncated response: server_connect_timeout for an internal query,
    /// or abandoned_timeout if the client has disconnected.
    /// </summary>
    protected override int MaxWaitSeconds => 20;

    protected override bool SharesParameters => Seed % 2 == 1;

    protected override void SetUp(World world) => MemoryPeer.Listen(world.Network, s_databaseEndPoint, Serve);

    protected override void RunCase(World world)
    {
        _corruptsLogins = Random.Next(16) == 0;
        if (_corruptsLogins)
        {
            foreach (var pool in world.Pools.All)
                pool.CloseAll("the next login is spoilt");
            world.Run();
        }

        var token = NextToken();
        var peer = world.ConnectRaw();
        peer.Write([.. MessageBytes.Startup("bob", "evil"), .. CreateRequest(token)]);
        world.Run();
        if (_corruptsLogins)
            world.AdvanceSeconds(1);
        Disconnect(world, peer);
        var received = peer.ReadBuffered(peer.Available);
        AssertNoForeignToken(SharesParameters ? RemoveParameterReports(received) : received, token);
        if (!_corruptsLogins)
            return;
        _corruptsLogins = false;
        world.AdvanceSeconds(20);
    }

    protected override void TearDown(World world)
    {
        foreach (var pool in world.Pools.All)
            pool.CloseAll("the end");
        world.Run();
        foreach (var server in _servers)
            server.Abort();
        world.Run();
    }

    private static byte[] RemoveParameterReports(ReadOnlySpan<byte> bytes)
    {
        List<byte> others = [];
        MessageScanner scanner = new(int.MaxValue / 2);
        while (scanner.TryReadComplete(bytes, out var length))
        {
            if ((BackendCode)scanner.Type != BackendCode.ParameterStatus)
                others.AddRange(bytes[..length]);
            bytes = bytes[length..];
        }

        return [.. others, .. bytes];
    }

    private byte[] CreateRequest(string token) =>
        Random.Next(3) switch
        {
            0 => MessageBytes.From(output => FrontendMessages.WriteQuery(output, $"spoil {token}")),
            1 => MessageBytes.From(output =>
            {
                FrontendMessages.WriteParse(output, "", $"spoil {token}");
                FrontendMessages.WriteBind(output, "", "", [], [], []);
                FrontendMessages.WriteDescribe(output, ObjectKind.Portal, ""u8);
                FrontendMessages.WriteExecute(output, ""u8);
                FrontendMessages.WriteSync(output);
            }),
            _ => MessageBytes.From(output =>
            {
                FrontendMessages.WriteParse(output, "named", $"spoil {token}");
                FrontendMessages.WriteBind(output, "", "named", [], [], []);
                FrontendMessages.WriteDescribe(output, ObjectKind.Portal, ""u8);
                FrontendMessages.WriteExecute(output, ""u8);
                FrontendMessages.WriteSync(output);
            }),
        };

    private void Serve(MemoryPeer peer)
    {
        _servers.Add(peer);
        MessageAssembler assembler = new(1024 * 1024);
        var isLoggedIn = false;
        var sql = "";
        List<byte[]> pendingReplies = [];
        peer.ActivityHandler = _ =>
        {
            ReadOnlySpan<byte> bytes = peer.ReadBuffered(peer.Available);
            while (!bytes.IsEmpty && peer.Connection.IsAlive)
            {
                byte type = 0;
                ReadOnlySpan<byte> body;
                int consumed;
                var result = isLoggedIn
                    ? assembler.Next(bytes, out consumed, out type, out body)
                    : assembler.NextStartup(bytes, out consumed, out body);
                bytes = bytes[consumed..];
                if (result != AssembleResult.Message)
                    break;
                if (type is (byte)'Q' or (byte)'P')
                    sql = Encoding.UTF8.GetString(body).Replace("\0", " ", StringComparison.Ordinal).Trim();
                pendingReplies.AddRange(isLoggedIn ? CreateReply((FrontendCode)type, sql) : CreateLoginResponse());
                var shouldFlush = !isLoggedIn || type is (byte)'Q' or (byte)'S';
                if (shouldFlush)
                    SendMessages(
                        peer,
                        pendingReplies,
                        isLoggedIn ? sql.Contains("spoil", StringComparison.Ordinal) : _corruptsLogins
                    );
                if (shouldFlush)
                {
                    pendingReplies.Clear();
                    // The invalid bytes replace the response to that request, not to a Sync before the next one.
                    sql = "";
                }

                isLoggedIn = true;
            }

            if (!peer.Connection.IsAlive)
                assembler.Dispose();
        };
    }

    private void SendMessages(MemoryPeer peer, List<byte[]> messages, bool shouldCorrupt)
    {
        if (shouldCorrupt)
            messages = Mutator.Corrupt(messages);
        peer.Write([.. messages.SelectMany(message => message)]);
        if (shouldCorrupt && Random.Next(20) == 0)
            peer.Close();
    }

    private static List<byte[]> CreateLoginResponse() =>
        [
            MessageBytes.From(BackendMessages.WriteAuthenticationOk),
            MessageBytes.From(output => BackendMessages.WriteParameterStatus(output, "client_encoding", "UTF8")),
            MessageBytes.From(output => BackendMessages.WriteParameterStatus(output, "TimeZone", "UTC")),
            MessageBytes.From(output => BackendMessages.WriteBackendKeyData(output, 77, [1, 2, 3, 4])),
            MessageBytes.From(output => BackendMessages.WriteReadyForQuery(output, TransactionStatus.Idle)),
        ];

    private List<byte[]> CreateReply(FrontendCode code, string sql)
    {
        var value = sql[(sql.LastIndexOf(' ') + 1)..];
        return code switch
        {
            FrontendCode.Parse =>
            [
                [(byte)'1', 0, 0, 0, 4],
            ],
            FrontendCode.Bind =>
            [
                [(byte)'2', 0, 0, 0, 4],
            ],
            FrontendCode.Close =>
            [
                [(byte)'3', 0, 0, 0, 4],
            ],
            FrontendCode.Describe => [RowDescription],
            FrontendCode.Execute => CreateResultMessages(sql, value),
            FrontendCode.Sync => [ReadyForQuery],
            FrontendCode.Query => [RowDescription, .. CreateResultMessages(sql, value), ReadyForQuery],
            _ => [],
        };
    }

    private static byte[] RowDescription =>
        MessageBytes.From(output => BackendMessages.WriteRowDescription(output, [FieldDescription.Text("value")]));

    private static byte[] ReadyForQuery =>
        MessageBytes.From(output => BackendMessages.WriteReadyForQuery(output, TransactionStatus.Idle));

    private List<byte[]> CreateResultMessages(string sql, string value)
    {
        List<byte[]> rows = [MessageBytes.From(output => BackendMessages.WriteDataRow(output, value))];
        if (sql.Contains("spoil", StringComparison.Ordinal))
        {
            for (var remaining = Random.Next(3); remaining > 0; remaining--)
                rows.Add(
                    MessageBytes.From(output =>
                        BackendMessages.WriteNoticeResponse(output, ErrorFields.Create("NOTICE", "00000", value))
                    )
                );
            if (Random.Next(3) == 0)
                rows.Add(MessageBytes.From(output => BackendMessages.WriteParameterStatus(output, "TimeZone", "UTC")));
            if (Random.Next(4) == 0)
                rows.Add(
                    MessageBytes.From(output =>
                        BackendMessages.WriteDataRow(output, value + new string('y', Random.Next(30_000)))
                    )
                );
        }

        rows.Add(MessageBytes.From(output => BackendMessages.WriteCommandComplete(output, "SELECT 1")));
        return rows;
    }
}
