using System.Runtime.CompilerServices;
using System.Text;
using Dcp.Server.Sql;
using Dcp.Wire;

namespace Dcp.Server.Session;

/// <summary>
/// Answers the empty statement that a driver's pool sends as a ping, if no server is free but the database responds.
/// Otherwise each request of such a pool would queue twice. On the session's reactor.
/// </summary>
internal static class DriverPing
{
    /// <summary>
    /// Maximum length of a ping's messages, in bytes. It rules out most other requests without reading them.
    /// </summary>
    private const int MaxLength = 128;

    /// <summary>The database must have responded at most this long before the ping arrived, or since.</summary>
    private static readonly TimeSpan s_maxSilence = TimeSpan.FromSeconds(1);

    /// <summary>The client's whole input is a statement of nothing but comments and semicolons.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    internal static bool IsWholeInput(ClientSession session) =>
        session.PeekRequest() is var request
        && !request.Analysis.HasAny(SqlTraits.Dml)
        && request is { IsSingleStatement: true, EndsInput: true, Length: <= MaxLength }
        && IsEmptyStatement(GetSql(request));

    /// <summary>Answers a ping and withdraws its client from the queue. False if the request has to wait.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    internal static bool TryRespond(ClientSession session) => IsWholeInput(session) && TryRespondToPing(session);

    private static bool TryRespondToPing(ClientSession session)
    {
        var pool = session.ServerPool;
        if (
            !session.CanGetPingResponse
            || !pool.Settings.LoadShedding
            || session.Host.IsSuspended
            || pool.Constraints.IsPaused
            || pool.LastResponseAt < session.Waiter.WaitingSince - session.Reactor.ToClockTicks(s_maxSilence)
            || !pool.TryCancelWait(session.Waiter)
        )
            return false;

        session.Retry?.End();
        session.ReadRouter?.CancelRequest();
        var (request, unsentBefore) = (session.PeekRequest(), session.Connection.UnsentBytes);
        LocalResponder.WriteLeadingReplies(session, request, returnsRows: false);
        BackendMessages.WriteEmptyQueryResponse(session.Connection);
        LocalResponder.CompleteResponse(session, request, unsentBefore);
        return true;
    }

    /// <summary>The request's text with its terminator; empty if the database might reject the request.</summary>
    private static ReadOnlySpan<byte> GetSql(ClientRequest request)
    {
        if (request.Shape == RequestShape.Query)
            return request.FirstBody;

        // No parameters, and at most one format for the results.
        var isValid =
            (request.FirstMessageType == FrontendCode.Parse || !request.StatementName.IsEmpty)
            && request.BindBody[(request.StatementName.Length + 2)..]
                is [0, 0, 0, 0, 0, 0]
                    or [0, 0, 0, 0, 0, 1, 0, 0 or 1];
        return isValid && request.Sql is [.. var text, 0, 0] ? text : default;
    }

    private static bool IsEmptyStatement(ReadOnlySpan<byte> text) =>
        text is [< (byte)'A', ..]
        && text.Length <= MaxLength
        && text.IndexOf((byte)0) == text.Length - 1
        && Ascii.IsValid(text)
        && LoneStatement.IsEmpty(text[..^1]);
}
