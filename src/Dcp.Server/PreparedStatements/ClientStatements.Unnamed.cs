namespace Dcp.Server.PreparedStatements;

/// <content>
/// The unnamed statement.
/// </content>
internal sealed partial class ClientStatements
{
    private byte[] _unnamedBuffer = [];
    private int _unnamedLength;
    private bool _mayRunUnnamedLater;
    private bool _hasUnnamedRun;

    /// <summary>The client's place in <see cref="IdleUnnamedStatements"/>; null unless its buffer is large.</summary>
    private LinkedListNode<ClientStatements>? _largeBufferNode;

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

    internal int UnnamedCapacity => _unnamedBuffer.Length;

    /// <summary>The client has no unnamed statement, because <see cref="ShrinkUnnamed"/> has dropped it.</summary>
    internal bool IsUnnamedDropped { get; private set; }

    /// <summary>Stores a new unnamed statement of the client.</summary>
    internal void SetUnnamed(ReadOnlySpan<byte> body)
    {
        SetUnnamedWithoutBody();
        if (body.Length > StatementLimits.MaxLength)
            return;
        if (_unnamedBuffer.Length < body.Length)
            ResizeUnnamed(body.Length);

        body.CopyTo(_unnamedBuffer);
        _unnamedLength = body.Length;
        HasUnnamedBody = true;
    }

    /// <summary>Records a new unnamed statement that is too long to be stored here.</summary>
    internal void SetUnnamedWithoutBody()
    {
        UnnamedVersion = ++_lastUnnamedVersion;
        UnnamedShapeHash = ResultShape.Unknown;
        (_mayRunUnnamedLater, _hasUnnamedRun, HasUnnamedBody, IsUnnamedDropped) = (true, false, false, false);
        if (_largeBufferNode is not null)
            store.IdleUnnamed.Remove(_largeBufferNode);
    }

    /// <param name="isInBatch">The statement runs in the batch that prepares it, as usual.</param>
    internal void OnUnnamedBound(bool isInBatch)
    {
        _mayRunUnnamedLater &= !isInBatch;
        _hasUnnamedRun = true;
        if (_largeBufferNode is not null)
            store.IdleUnnamed.Remove(_largeBufferNode);
    }

    /// <summary>Forgets the unnamed statement of this version, which has failed.</summary>
    internal void ClearUnnamed(long version)
    {
        if (UnnamedVersion == version)
            ClearUnnamed();
    }

    internal void ClearUnnamed() => (UnnamedVersion, HasUnnamedBody, IsUnnamedDropped) = (0, false, false);

    /// <summary>Frees the large buffer. A small statement in it is kept.</summary>
    internal void ShrinkUnnamed()
    {
        if (HasUnnamedBody && _unnamedLength > StatementLimits.MaxSmallLength)
            (UnnamedVersion, UnnamedShapeHash, HasUnnamedBody, IsUnnamedDropped) = (
                0,
                ResultShape.Unknown,
                false,
                true
            );
        ReplaceUnnamedBuffer(HasUnnamedBody ? UnnamedBody.ToArray() : []);
    }

    private void ResizeUnnamed(int length) =>
        ReplaceUnnamedBuffer(length > StatementLimits.MaxSmallLength ? TextBuffers.Rent(length) : new byte[length]);

    private void ReplaceUnnamedBuffer(byte[] buffer)
    {
        if (_largeBufferNode is not null)
        {
            store.IdleUnnamed.Remove(_largeBufferNode);
            TextBuffers.Return(_unnamedBuffer, _unnamedBuffer.Length);
        }

        store.Memory.Charge(buffer.Length - _unnamedBuffer.Length);
        (_unnamedBuffer, _unnamedLength) = (buffer, Math.Min(_unnamedLength, buffer.Length));
        _largeBufferNode = buffer.Length > StatementLimits.MaxSmallLength ? new(this) : null;
    }
}
