using System.Buffers;

namespace Dcp.Server.Session;

/// <summary>
/// The requests of a transaction, with a hash of each response. The last request is the present one, which is not
/// answered yet. The bytes may contain secrets of the client, so they are cleared after use.
/// </summary>
internal sealed class RecordedRequests
{
    /// <summary>Longest transaction that can run again: its requests together, in bytes.</summary>
    internal const int MaxLength = 64 * 1024;

    private readonly List<(int End, byte[] ResponseHash)> _completedRequests = [];
    private byte[] _bytes = [];
    private int _endOffset;

    /// <summary>The number of requests before the present one.</summary>
    internal int CompletedCount => _completedRequests.Count;

    internal ReadOnlySpan<byte> Current => _bytes.AsSpan(GetOffset(CompletedCount).._endOffset);

    /// <summary>Returns an earlier request, with the hash of its response.</summary>
    internal ReadOnlySpan<byte> Get(int index, out byte[] responseHash)
    {
        (var end, responseHash) = _completedRequests[index];
        return _bytes.AsSpan(GetOffset(index)..end);
    }

    /// <summary>Sets the present request. False if the transaction is too long.</summary>
    internal bool TryBegin(ReadOnlySpan<byte> request)
    {
        var start = GetOffset(CompletedCount);
        if (start + request.Length > MaxLength)
            return false;
        _endOffset = start + request.Length;
        if (_endOffset > _bytes.Length)
        {
            var largerBuffer = ArrayPool<byte>.Shared.Rent(_endOffset);
            _bytes.AsSpan(0, start).CopyTo(largerBuffer);
            ReturnBuffer();
            _bytes = largerBuffer;
        }

        request.CopyTo(_bytes.AsSpan(start));
        return true;
    }

    /// <summary>Records the response to the present request. The next one follows.</summary>
    internal void CompleteCurrent(byte[] responseHash) => _completedRequests.Add((_endOffset, responseHash));

    internal void Clear()
    {
        _completedRequests.Clear();
        _endOffset = 0;
        ReturnBuffer();
    }

    private int GetOffset(int index) => index == 0 ? 0 : _completedRequests[index - 1].End;

    private void ReturnBuffer()
    {
        if (_bytes.Length == 0)
            return;
        Array.Clear(_bytes);
        ArrayPool<byte>.Shared.Return(_bytes);
        _bytes = [];
    }
}
