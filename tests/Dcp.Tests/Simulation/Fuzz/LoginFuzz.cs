using System.Buffers;
using System.Text;
using Dcp.Wire;
using Dcp.Wire.Authentication;

namespace Dcp.Tests.Simulation.Fuzz;

/// <summary>
/// Startup packets and logins of every method with random errors. Half of the clients do not know a correct password:
/// none of their logins may ever succeed.
/// </summary>
internal sealed class LoginFuzz(Mutator mutator) : FuzzRun(mutator)
{
    private static readonly string[] s_authTypes = ["scram-sha-256", "md5", "plain", "trust"];

    private static readonly byte[] s_password = Encoding.UTF8.GetBytes(World.Password);

    /// <summary>The current client has the password, or has sent it because a fuzzer copied it.</summary>
    private bool _knowsPassword;

    private string AuthType => s_authTypes[Seed % s_authTypes.Length];

    protected override WorldOptions Options => new() { Settings = $"auth_type = {AuthType}\nscram_iterations = 16" };

    protected override void RunCase(World world)
    {
        _knowsPassword = Random.Next(2) == 0;
        var token = NextToken();
        var peer = world.ConnectRaw();
        using MessageAssembler assembler = new(64 * 1024);
        BackendLogin login = new(ServerCredentials.FromPassword("bob", _knowsPassword ? World.Password : "wrong"));
        var isAuthenticated = false;
        List<byte> received = [];
        peer.ActivityHandler = _ => Respond(peer, assembler, login, received, ref isAuthenticated);
        Send(world, peer, Corrupt([.. CreatePreStartupRequests(), CreateStartup()], untypedCount: 4));
        if (isAuthenticated && _knowsPassword && peer.Connection.IsAlive)
            Send(world, peer, [MessageBytes.From(output => FrontendMessages.WriteQuery(output, $"echo {token}"))]);
        Disconnect(world, peer);
        // After too many attempts a client has to wait for its response, which must not delay others.
        if (world.Pooler.Host.ClientCount > 1 || Random.Next(20) == 0)
            world.AdvanceSeconds(2);
        received.AddRange(peer.ReadBuffered(peer.Available));
        AssertNoForeignToken(received.ToArray(), token);
        AssertDocumentedResponses(SkipRefusalsOfEncryption(received.ToArray()));
        Assert.False(isAuthenticated && !_knowsPassword && AuthType != "trust", "a wrong password was accepted");
    }

    private static ReadOnlySpan<byte> SkipRefusalsOfEncryption(ReadOnlySpan<byte> bytes) => bytes.TrimStart((byte)'N');

    private List<byte[]> Corrupt(IReadOnlyList<byte[]> messages, int untypedCount = 0)
    {
        var corrupted = Mutator.Corrupt(messages, untypedCount: untypedCount);
        _knowsPassword |= corrupted.Exists(message => message.AsSpan().IndexOf(s_password) >= 0);
        return corrupted;
    }

    private IEnumerable<byte[]> CreatePreStartupRequests()
    {
        if (Random.Next(4) == 0)
            yield return MessageBytes.From(FrontendMessages.WriteSslRequest);
        if (Random.Next(8) == 0)
            yield return MessageBytes.From(FrontendMessages.WriteGssEncRequest);
        if (Random.Next(16) == 0)
            yield return MessageBytes.From(output =>
                FrontendMessages.WriteCancelRequest(output, Random.Next(3000), [1, 2, 3, 4])
            );
    }

    private byte[] CreateStartup()
    {
        KeyValuePair<string, string>[] parameters = Random.Next(3) switch
        {
            0 => [],
            1 => [new("TimeZone", "Zone/2"), new("application_name", "fuzz")],
            _ => [new("options", @"-c TimeZone=Zone\ 3 --statement-timeout=5 -S 1"), new("_pq_.x", "y")],
        };
        return MessageBytes.From(output =>
            FrontendMessages.WriteStartupMessage(
                output,
                StartupCode.Protocol30,
                [new("user", "bob"), new("database", "app"), .. parameters]
            )
        );
    }

    private void Respond(
        MemoryPeer peer,
        MessageAssembler assembler,
        BackendLogin login,
        List<byte> received,
        ref bool isAuthenticated
    )
    {
        var bytes = peer.ReadBuffered(peer.Available);
        received.AddRange(bytes);
        ReadOnlySpan<byte> rest = bytes;
        if (received.SkipLast(bytes.Length).All(earlier => earlier == 'N'))
            rest = SkipRefusalsOfEncryption(rest);
        while (!rest.IsEmpty)
        {
            var result = assembler.Next(rest, out var consumed, out var type, out var body);
            rest = rest[consumed..];
            if (result != AssembleResult.Message)
                return;
            if (type == 'R' && body is [0, 0, 0, 0])
                isAuthenticated = true;
            // A client with a wrong password rejects dcp's signature, and must still see an AuthenticationOk after it.
            if (isAuthenticated || type is not (byte)'R' || login.Failure is not null)
                continue;
            ArrayBufferWriter<byte> output = new();
            login.Receive(type, body, output);
            foreach (var message in Corrupt([output.WrittenSpan.ToArray()]))
            {
                if (peer.Connection.IsAlive)
                    peer.Write(message);
            }
        }
    }
}
