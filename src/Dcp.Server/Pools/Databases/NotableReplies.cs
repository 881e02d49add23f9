using Dcp.Server.Config;

namespace Dcp.Server.Pools;

/// <summary>Counts the rare replies of a database that explain a problem, or rule one out. Any thread.</summary>
internal sealed class NotableReplies
{
    private long _standbyWriteCount;
    private long _schemaChangeCount;

    /// <summary>The writes that a standby has rejected.</summary>
    internal long StandbyWriteCount => Volatile.Read(ref _standbyWriteCount);

    internal StandbyWrite? LastStandbyWrite { get; private set; }

    /// <summary>The completed CREATE, ALTER and DROP statements.</summary>
    internal long SchemaChangeCount => Volatile.Read(ref _schemaChangeCount);

    internal void OnSchemaChanged() => Interlocked.Increment(ref _schemaChangeCount);

    /// <summary>Counts an error if it is 25006, read_only_sql_transaction, and a standby has sent it.</summary>
    internal void OnError(ServerConnection server, ReadOnlySpan<byte> body)
    {
        if (server is not { InRecovery: true, TargetState: { } target } || !Demotion.IsRejectedWrite(body))
            return;
        LastStandbyWrite = new StandbyWrite(server.Pool.User.Name, target.Entry.Target);
        Interlocked.Increment(ref _standbyWriteCount);
    }

    internal sealed record StandbyWrite(string User, Target Host);
}
