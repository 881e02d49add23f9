using Dcp.Server.Pools;
using Dcp.Server.Sql;
using Dcp.Wire;

namespace Dcp.Server.Session;

/// <summary>
/// The sequence values that a server remembers for its session. Every INSERT may leave one, so the server is not
/// cleaned after each. Instead, a statement that asks for them (currval, lastval) finds the client's own value, or
/// none.
/// </summary>
internal struct SequenceMemory
{
    /// <summary>The id of the server on which the client may last have taken a number; 0 if there is none.</summary>
    private long _drawnOn;

    /// <summary>The client has discarded its numbers since, without a server.</summary>
    private bool _isDiscarded;

    /// <summary>Notes that the client may have taken a number on this server.</summary>
    internal void Drew(ServerConnection server) => (_drawnOn, _isDiscarded) = (server.Id, false);

    internal void Discard() => _isDiscarded = _drawnOn != 0;

    /// <summary>Checks a server that only this client has used: its numbers may be discarded, or outdated.</summary>
    internal void Link(ServerConnection server)
    {
        if (_drawnOn != server.Id && _drawnOn != 0)
        {
            server.SequencesOf = ServerConnection.SeveralClients;
        }
        else if (_isDiscarded)
        {
            server.Dirt |= Dirt.Sequences;
            _isDiscarded = false;
        }
    }

    /// <summary>The server has to forget the values of other clients before it runs this statement.</summary>
    internal static bool Wants(ClientSession session, ServerConnection server, StateEffects effects) =>
        server.SequencesOf != session.Id
        // A value that the client has taken in this lease hides the others.
        && session.FollowedState is { HasDrawn: false } state
        && (state.WithPrepared(effects) & StateEffects.Recalls) != 0
        && server.Replies.Status != TransactionStatus.Failed;

    /// <summary>
    /// Makes the server forget all sequence values. Exchange: the request, still in front, may run. NeedServer: it
    /// waits for another server. Over: the session has ended.
    /// </summary>
    internal static async Task<RelayStep> ForgetAsync(ClientSession session, ServerConnection server)
    {
        if (await ServerQuery.RunAsync(server, "DISCARD SEQUENCES") is not { } error)
        {
            session.Lease.Tried();
            server.SequencesOf = session.Id;
            return RelayStep.Exchange;
        }

        if (session.Lease.IsUntried && !server.Connection!.IsAlive)
        {
            Serve.LeaveServer(session, error.Message);
            return RelayStep.NeedServer;
        }

        session.Lease.Break("could not discard sequence state", error);
        return RelayStep.Over;
    }
}
