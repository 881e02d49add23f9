using Dcp.Net;
using Dcp.Wire;

namespace Dcp.Server.Session;

/// <summary>
/// A client's wait for the rest of a request, so that its plan does not depend on how its bytes arrive. The wait takes
/// no server. It has a time limit, because PostgreSQL runs messages without a Sync or Flush, and reports their errors.
/// </summary>
/// <remarks>
/// A busy client does not get a timer for each request. A wait that begins while the timer of an earlier one is running
/// gets its own timer afterwards, so it lasts up to twice the timeout.
/// </remarks>
internal struct RequestWait
{
    internal static readonly TimeSpan Timeout = TimeSpan.FromMilliseconds(10);

    /// <summary>The start of the request that the timer is for, in <see cref="ClientSession.ConsumedBytes"/>.</summary>
    private long _requestPosition;
    private bool _hasExpired;
    private ReactorTimer? _timer;

    /// <summary>The request at this offset of the input is incomplete, and still waits for its rest.</summary>
    internal readonly bool IsNeeded(ClientSession session, int offset = 0)
    {
        var input = session.Connection.Input[offset..];
        if (input.Length >= StatementHeader.MaxLength)
            return false;

        var hasExecute = false;
        MessageCursor messages = new(input);
        while (messages.TryRead(out var type, out _))
        {
            hasExecute |= type == FrontendCode.Execute;
            if (type != FrontendCode.Execute && !StatementHeader.AppliesTo((byte)type))
                return false;
        }

        var isMidMessage = !messages.Remaining.IsEmpty;
        if (isMidMessage && !StatementHeader.IsIncomplete(messages.Remaining, session.ToServer.MaxLength))
            return false;

        // The rest of a message is certain to follow, so it needs no time limit unless it delays a statement.
        return (isMidMessage && !hasExecute) || (session.Connection.IsAlive && !HasExpired(session, offset));
    }

    /// <summary>Begins or continues to wait for the request at this offset of the input.</summary>
    internal RelayResult Begin(ClientSession session, int offset)
    {
        if (_timer is null && !HasExpired(session, offset))
            (_timer, _requestPosition, _hasExpired) = (ScheduleTimer(session), session.ConsumedBytes + offset, false);
        return RelayResult.NeedInput;
    }

    /// <summary>Lets the next request run as it is. False if none is waiting.</summary>
    internal bool TryEnd(ClientSession session)
    {
        if (session.HasNoInput || !session.ToServer.IsBetweenMessages || !IsNeeded(session))
            return false;

        _requestPosition = session.ConsumedBytes;
        Expire(session);
        return true;
    }

    /// <summary>A pending timer would keep an ended session in memory.</summary>
    internal readonly void CancelTimer() => _timer?.Cancel();

    /// <summary>A method of its own, so that only a new timer allocates the closure.</summary>
    private static ReactorTimer ScheduleTimer(ClientSession session) =>
        session.Reactor.Schedule(Timeout, () => session.ToServer.RequestWait.Expire(session));

    private readonly bool HasExpired(ClientSession session, int offset) =>
        _hasExpired && _requestPosition == session.ConsumedBytes + offset;

    private void Expire(ClientSession session)
    {
        CancelTimer();
        (_timer, _hasExpired) = (null, true);
        session.Signal.Set();
    }
}
