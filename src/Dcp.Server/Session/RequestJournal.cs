using Dcp.Server.Pools;

namespace Dcp.Server.Session;

/// <summary>An earlier request of a transaction, with a hash of the response that the client has seen.</summary>
internal readonly record struct AnsweredRequest(byte[] Messages, byte[] ResponseHash);

/// <summary>
/// The requests that dcp may have to send again, for whatever reason. The present request is kept until the client
/// receives a byte of its response. It is in a buffer of the server, so it costs no allocation, and an idle client no
/// memory. The earlier requests of its transaction are only kept for <c>retry_transactions</c>.
/// </summary>
internal struct RequestJournal
{
    /// <summary>Limit of all requests together, in bytes.</summary>
    internal const int MaxLength = 64 * 1024;

    /// <summary>The client's <see cref="ClientSession.ConsumedBytes"/> before the present request.</summary>
    private long _startPosition;
    private int _length;
    private List<AnsweredRequest>? _answered;

    /// <summary>The present request is kept, and the client has received nothing of its response.</summary>
    internal readonly bool HasUnanswered => _length > 0;

    internal readonly IReadOnlyList<AnsweredRequest> Answered => _answered ?? (IReadOnlyList<AnsweredRequest>)[];

    /// <summary>The size of the <see cref="Answered"/> requests.</summary>
    internal int AnsweredLength { readonly get; private set; }

    /// <summary>Keeps the client's input, which is about to be sent.</summary>
    internal void Add(ClientSession session, ServerConnection server, ReadOnlySpan<byte> input)
    {
        (_startPosition, _length) = (session.ConsumedBytes, input.Length <= MaxLength ? input.Length : 0);
        input[.._length].CopyTo(server.GetRequestBuffer(_length));
    }

    internal void OnAnswered() => _length = 0;

    /// <summary>Keeps the present request for a replay of its transaction.</summary>
    internal void KeepForReplay(ServerConnection server, byte[] responseHash)
    {
        (_answered ??= []).Add(new(GetUnanswered(server).ToArray(), responseHash));
        AnsweredLength += _length;
    }

    internal void ClearAnswered() => (_answered, AnsweredLength) = (null, 0);

    /// <summary>As <see cref="HasUnanswered"/>, and nothing behind it has been sent, such as data for a COPY.</summary>
    internal readonly bool HasAllSent(ClientSession session) =>
        HasUnanswered && session.ConsumedBytes - _startPosition <= _length;

    internal readonly ReadOnlySpan<byte> GetUnanswered(ServerConnection server) => server.GetRequestBuffer(_length);

    /// <summary>
    /// Everything that the server has received since <see cref="Add"/>; empty if some of it is missing.
    /// </summary>
    internal readonly ReadOnlySpan<byte> GetSent(ClientSession session, ServerConnection server)
    {
        var count = session.ConsumedBytes - _startPosition;
        return count > 0 && count <= _length ? server.GetRequestBuffer((int)count) : default;
    }
}
