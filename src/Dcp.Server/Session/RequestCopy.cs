using Dcp.Server.Pools;

namespace Dcp.Server.Session;

/// <summary>
/// A copy of the input that begins a transaction, in case its server is lost. It is valid until the client receives a
/// byte of the response. The buffer belongs to the server, so a copy costs no allocation and an idle client no memory.
/// </summary>
internal struct RequestCopy
{
    /// <summary>Longest input that is copied, in bytes.</summary>
    internal const int MaxLength = 16 * 1024;

    /// <summary>The client's <see cref="ClientSession.ConsumedBytes"/> before the request.</summary>
    private long _startPosition;
    private int _length;

    internal readonly bool IsValid => _length > 0;

    /// <summary>Copies the input, which is about to be sent.</summary>
    internal void Save(ClientSession session, ServerConnection server, ReadOnlySpan<byte> input)
    {
        (_startPosition, _length) = (session.ConsumedBytes, input.Length <= MaxLength ? input.Length : 0);
        input[.._length].CopyTo(server.GetRequestBuffer(_length));
    }

    internal void Invalidate() => _length = 0;

    /// <summary>Everything that the server has received since the copy; empty if the copy lacks some of it.</summary>
    internal readonly ReadOnlySpan<byte> GetSentBytes(ClientSession session, ServerConnection server)
    {
        var count = session.ConsumedBytes - _startPosition;
        return count > 0 && count <= _length ? server.GetRequestBuffer((int)count) : default;
    }
}
