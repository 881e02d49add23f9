using System.Text;
using Dcp.Simulation;
using Dcp.Wire;

namespace Dcp.Bench.Cores;

/// <summary>
/// A closed-loop client like pgbench -S, but without a thread. It sets application_name and sends each query when the
/// previous one completes.
/// </summary>
/// <param name="quota">Shared limit on the number of transactions; null for none.</param>
internal sealed class CoresClient(CoresRequests requests, CoresQuota? quota = null) : ScriptedPeer
{
    internal const string ApplicationName = "bench";

    private byte[] _request = requests.First;

    public override ReadOnlyMemory<byte> InitialBytes { get; } = CreateStartupMessage();

    public override ReadOnlyMemory<byte> Respond(ReadOnlySpan<byte> bytes)
    {
        if (!bytes.EndsWith("SELECT 1\0Z\0\0\0\u0005I"u8) && !EndsWithReadyForQuery(bytes))
            return default;
        var request = _request;
        _request = requests.Next;
        return quota?.TryBegin() != false ? request : default(ReadOnlyMemory<byte>);
    }

    /// <summary>Detects the end of a login or of a fragmented reply. The client stops after an error.</summary>
    private bool EndsWithReadyForQuery(ReadOnlySpan<byte> bytes)
    {
        if (bytes.IndexOf("SERROR\0"u8) < 0 && bytes.IndexOf("SFATAL\0"u8) < 0)
            return bytes.EndsWith("Z\0\0\0\u0005I"u8);
        quota?.Fail($"a client got an error: {Encoding.UTF8.GetString(bytes).Replace('\0', ' ')}");
        return false;
    }

    private static ReadOnlyMemory<byte> CreateStartupMessage()
    {
        System.Buffers.ArrayBufferWriter<byte> startup = new();
        FrontendMessages.WriteStartupMessage(
            startup,
            StartupCode.Protocol30,
            [new("user", "app"), new("database", "app"), new("application_name", ApplicationName)]
        );
        return startup.WrittenMemory;
    }
}
