using System.Buffers;
using Dcp.Server.Sql;

namespace Dcp.Server.PreparedStatements;

/// <summary>
/// The prepared statements of a client by its own names, and its unnamed statement. It is updated ahead of the server:
/// it changes when a request is sent, because later requests depend on it, and changes back if the request fails or is
/// skipped. For the client's reactor.
/// </summary>
internal sealed class ClientStatements(long id)
{
    /// <summary>
    /// An unnamed statement longer than this, in bytes, is stored in rented memory, which is returned when the
    /// statement is replaced.
    /// </summary>
    private const int MaxUnpooledLength = 16 * 1024;

    /// <summary>Approximate memory for a name in addition to its text, in bytes.</summary>
    private const int OverheadBytesPerName = 128;

    /// <summary>Created with the first name, as most clients never have one.</summary>
    private Dictionary<byte[], ClientStatement>? _byName;

    /// <summary>The statement that was found last, because one request asks for it several times.</summary>
    private ClientStatement? _lastFound;

    private byte[] _unnamedBuffer = [];
    private int _unnamedLength;
    private bool _isBufferRented;
    private bool _mayRunUnnamedLater;

    /// <summary>The client's id, which servers use to recognize its unnamed statement.</summary>
    internal long Id { get; } = id;

    internal int Count => _byName?.Count ?? 0;

    /// <summary>Size of all statements in bytes, as if none of them were shared.</summary>
    internal long SizeInBytes { get; private set; }

    /// <summary>The number of the present unnamed statement; 0 if there is none.</summary>
    internal long UnnamedVersion { get; private set; }

    private long _lastUnnamedVersion;

    /// <summary>The <see cref="ResultShape"/> of the unnamed statement that the client knows.</summary>
    internal long UnnamedShapeHash { get; set; }

    /// <summary><see cref="UnnamedBody"/> has the present unnamed statement, so it can be prepared again.</summary>
    internal bool HasUnnamedBody { get; private set; }

    /// <summary>
    /// The unnamed statement is too long to be stored here, and the client did not run it in the same batch as its
    /// Parse. The client probably runs it with its next request, which has to reach the same server.
    /// </summary>
    internal bool IsUnnamedOnlyOnServer => _mayRunUnnamedLater && UnnamedVersion != 0 && !HasUnnamedBody;

    /// <summary>The part of Parse's body after the (empty) name.</summary>
    internal ReadOnlySpan<byte> UnnamedBody => _unnamedBuffer.AsSpan(0, _unnamedLength);

    internal IReadOnlyCollection<ClientStatement> All => _byName?.Values ?? (IReadOnlyCollection<ClientStatement>)[];

    internal ClientStatement? Find(ReadOnlySpan<byte> name)
    {
        if (_lastFound is { } last && name.SequenceEqual(last.Name))
            return last;
        if (_byName is null || !_byName.GetAlternateLookup<ReadOnlySpan<byte>>().TryGetValue(name, out var found))
            return null;
        _lastFound = found;
        return found;
    }

    /// <summary>
    /// The client has all of these. Otherwise a statement that executes them fails with the server's error.
    /// </summary>
    internal bool HasAllReferenced(StatementReference[] references)
    {
        foreach (var reference in references)
        {
            if (!reference.IsPrepare && Find(reference.Name) is null)
                return false;
        }

        return true;
    }

    internal void Add(ClientStatement statement)
    {
        _lastFound = null;
        _byName ??= new(StatementName.Comparer);
        if (_byName.TryAdd(statement.Name, statement))
            SizeInBytes += GetSize(statement);
    }

    /// <summary>Removes a name, if it still belongs to this statement.</summary>
    internal void Remove(ClientStatement statement)
    {
        if (
            _byName is null
            || !_byName.TryGetValue(statement.Name, out var current)
            || !ReferenceEquals(current, statement)
        )
            return;
        _lastFound = null;
        _byName.Remove(statement.Name);
        SizeInBytes -= GetSize(statement);
    }

    internal void Clear()
    {
        if (_byName is null)
            return;
        foreach (var statement in _byName.Values)
            statement.IsDeallocated = true;
        _lastFound = null;
        _byName.Clear();
        SizeInBytes = 0;
    }

    /// <summary>Stores a new unnamed statement of the client.</summary>
    internal void SetUnnamed(ReadOnlySpan<byte> body)
    {
        SetUnnamedWithoutBody();
        if (body.Length > StatementLimits.MaxLength)
            return;
        if (_unnamedBuffer.Length < body.Length)
        {
            _isBufferRented = body.Length > MaxUnpooledLength;
            _unnamedBuffer = _isBufferRented ? ArrayPool<byte>.Shared.Rent(body.Length) : new byte[body.Length];
        }

        body.CopyTo(_unnamedBuffer);
        _unnamedLength = body.Length;
        HasUnnamedBody = true;
    }

    /// <summary>Records a new unnamed statement that is too long to be stored here.</summary>
    internal void SetUnnamedWithoutBody()
    {
        UnnamedVersion = ++_lastUnnamedVersion;
        UnnamedShapeHash = ResultShape.Unknown;
        _mayRunUnnamedLater = true;
        ReleaseUnnamedBody();
    }

    /// <summary>Records that the unnamed statement runs in the batch that prepares it, as usual.</summary>
    internal void MarkUnnamedUsedInBatch() => _mayRunUnnamedLater = false;

    /// <summary>Forgets the unnamed statement of this version, which has failed.</summary>
    internal void ClearUnnamed(long version)
    {
        if (UnnamedVersion == version)
            ClearUnnamed();
    }

    internal void ClearUnnamed()
    {
        UnnamedVersion = 0;
        ReleaseUnnamedBody();
    }

    private void ReleaseUnnamedBody()
    {
        HasUnnamedBody = false;
        if (!_isBufferRented)
            return;
        _unnamedBuffer.AsSpan(0, _unnamedLength).Clear();
        ArrayPool<byte>.Shared.Return(_unnamedBuffer);
        _unnamedBuffer = [];
        _isBufferRented = false;
    }

    private static int GetSize(ClientStatement statement) =>
        statement.Name.Length + statement.Length + OverheadBytesPerName;
}
