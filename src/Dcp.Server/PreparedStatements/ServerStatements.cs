using System.Diagnostics.CodeAnalysis;

namespace Dcp.Server.PreparedStatements;

/// <summary>
/// The prepared statements of a server in order of use, and the owner of its unnamed statement. Like
/// <see cref="ClientStatements"/>, this type is updated when a request is sent. For the server's reactor; <see
/// cref="Count"/> for any thread.
/// </summary>
internal sealed class ServerStatements
{
    private const long NoOwner = 0,
        Unknown = -1;

    private readonly Dictionary<Statement, LinkedListNode<ServerStatement>> _nodesByStatement = [];

    /// <summary>
    /// Invalidated statements come first. The server may not have them, so they are closed and never used.
    /// </summary>
    private readonly LinkedList<ServerStatement> _lru = new();

    /// <summary>The node that was found last, because one request asks for it several times.</summary>
    private LinkedListNode<ServerStatement>? _lastFound;
    private long _epoch;
    private long _unnamedOwnerId;
    private long _unnamedVersion;

    internal int Count => _nodesByStatement.Count;

    /// <summary>The server certainly has no unnamed statement.</summary>
    internal bool HasNoUnnamed => _unnamedOwnerId == NoOwner;

    /// <summary>True if the server has the statement, which then counts as used.</summary>
    internal bool TryTouch(Statement statement)
    {
        if (FindNode(statement) is not { } node || IsInvalidated(node.Value))
            return false;
        if (node.Next is null)
            return true;
        _lru.Remove(node);
        _lru.AddLast(node);
        return true;
    }

    internal bool Has(Statement statement) => Find(statement) is not null;

    /// <summary>The server statement; null unless it certainly has one.</summary>
    internal ServerStatement? Find(Statement statement) =>
        FindNode(statement) is { } node && !IsInvalidated(node.Value) ? node.Value : null;

    /// <summary>The clients' statement that the server parsed first; null if it has none.</summary>
    internal Statement? FirstParsed =>
        _lru.Where(prepared => prepared.ParseTick > 0 && !IsInvalidated(prepared))
            .MinBy(prepared => prepared.ParseTick)
            ?.Statement;

    /// <summary>Records a Parse. The caller first closes the statements that <see cref="TryEvict"/> returns.</summary>
    internal ServerStatement Add(Statement statement, long parseTick = 0)
    {
        Remove(statement);
        return (_nodesByStatement[statement] = _lru.AddLast(new ServerStatement(statement, parseTick, _epoch))).Value;
    }

    /// <summary>The <see cref="ResultShape"/> of the present unnamed statement.</summary>
    internal long UnnamedShapeHash { get; set; }

    internal void Remove(Statement statement)
    {
        _lastFound = null;
        if (_nodesByStatement.Remove(statement, out var node))
            _lru.Remove(node);
    }

    /// <summary>
    /// Removes an invalidated statement, or the least recently used one if there are at least
    /// <paramref name="limit"/>.
    /// </summary>
    internal bool TryEvict(int limit, [NotNullWhen(true)] out Statement? evicted)
    {
        evicted =
            _lru.First?.Value is { } oldest && (IsInvalidated(oldest) || Count >= limit) ? oldest.Statement : null;
        if (evicted is not null)
            Remove(evicted);
        return evicted is not null;
    }

    /// <summary>Records that a Close was skipped.</summary>
    /// <param name="prepared">The server statement that the server has kept; null if it is not needed any more.</param>
    internal void Restore(Statement statement, ServerStatement? prepared)
    {
        if (_nodesByStatement.ContainsKey(statement))
            return;
        if (prepared is null || IsInvalidated(prepared))
            Invalidate(statement);
        else
            _nodesByStatement[statement] = _lru.AddLast(prepared);
    }

    /// <summary>Records that any statement may be gone. Each is prepared again when it is needed.</summary>
    internal void Invalidate() => _epoch++;

    /// <summary>Records that this statement may be gone.</summary>
    internal void Invalidate(Statement statement)
    {
        Remove(statement);
        _nodesByStatement[statement] = _lru.AddFirst(new ServerStatement(statement, 0, Unknown));
    }

    /// <summary>Removes all statements after DEALLOCATE ALL or DISCARD ALL.</summary>
    internal void Clear()
    {
        _nodesByStatement.Clear();
        _lru.Clear();
        _lastFound = null;
        _epoch++;
    }

    internal bool HasUnnamedFor(ClientStatements client) =>
        client.UnnamedVersion != 0 && HasUnnamedVersion(client, client.UnnamedVersion);

    internal void SetUnnamed(ClientStatements client)
    {
        _unnamedOwnerId = client.Id;
        _unnamedVersion = client.UnnamedVersion;
        UnnamedShapeHash = ResultShape.Unknown;
    }

    internal void ClearUnnamed() => _unnamedOwnerId = NoOwner;

    /// <summary>Records that a client whose statements are not tracked may have prepared an unnamed one.</summary>
    internal void InvalidateUnnamed() => _unnamedOwnerId = Unknown;

    /// <summary>
    /// Records that the Parse of an unnamed statement has failed or was skipped. The server may now have the old one or
    /// none.
    /// </summary>
    internal void InvalidateUnnamed(ClientStatements client, long version)
    {
        if (HasUnnamedVersion(client, version))
            _unnamedOwnerId = Unknown;
    }

    /// <summary>Records that the removal of the unnamed statement has failed or was skipped.</summary>
    internal void OnUnnamedCloseFailed()
    {
        if (HasNoUnnamed)
            _unnamedOwnerId = Unknown;
    }

    private LinkedListNode<ServerStatement>? FindNode(Statement statement) =>
        _lastFound?.Value.Statement == statement || _nodesByStatement.TryGetValue(statement, out _lastFound)
            ? _lastFound
            : null;

    private bool IsInvalidated(ServerStatement prepared) => prepared.Epoch != _epoch;

    private bool HasUnnamedVersion(ClientStatements client, long version) =>
        _unnamedOwnerId == client.Id && _unnamedVersion == version;
}
