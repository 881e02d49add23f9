using System.Buffers;

namespace Dcp.SystemTests.Cockroach.Fake;

/// <summary>
/// Moves PostgreSQL's error for a statement whose result type has changed from the Bind to the Execute, where
/// CockroachDB reports it. It sees the messages as the client does, one request at a time.
/// </summary>
internal sealed class FakeStalePlans
{
    private const string Message = "cached plan must not change result type";

    private readonly Queue<(char Type, string Statement)> _pending = [];
    private readonly Dictionary<string, byte[]> _columnsByStatement = [];
    private string _boundStatement = "";

    internal void OnRequest(ReadOnlySpan<byte> message)
    {
        var type = (char)message[0];
        if (type == 'B')
            _boundStatement = FakeMessages.ReadText(message, 6 + message[5..].IndexOf((byte)0));
        if (type is 'P' or 'B' or 'D' or 'E' or 'C')
            _pending.Enqueue(
                (type, type == 'D' && message[5] == 'S' ? FakeMessages.ReadText(message, 6) : _boundStatement)
            );
    }

    internal void WriteResponse(ReadOnlySpan<byte> message, IBufferWriter<byte> output)
    {
        var type = message.IsEmpty ? default : (char)message[0];
        if (type == 'Z')
            _pending.Clear();
        if ("123TnCIsE".Contains(type, StringComparison.Ordinal) && _pending.TryDequeue(out var request))
        {
            if (type == 'T')
                _columnsByStatement[request.Statement] = message.ToArray();
            if ((type, request.Type) is ('E', 'B') && message.IndexOf("RevalidateCachedQuery"u8) >= 0)
            {
                output.Write(FakeMessages.Create('2'));
                if (_pending.TryPeek(out var next) && next.Type == 'D')
                    output.Write(_columnsByStatement.GetValueOrDefault(request.Statement) ?? FakeMessages.Create('n'));
                message = FakeMessages.CreateError("ERROR", "0A000", Message);
            }
        }

        output.Write(message);
    }
}
