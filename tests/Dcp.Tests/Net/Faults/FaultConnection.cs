using System.Net.Sockets;
using Dcp.Net;

namespace Dcp.Tests.Net.Faults;

/// <summary>A connection with the faults of its <see cref="FaultPlan"/>.</summary>
public sealed class FaultConnection : WrappedConnection
{
    private readonly DelayQueue _inputQueue = new();
    private readonly FaultTimer _timer;
    private readonly FaultOutput _output;
    private readonly long _cutAt;
    private long _receivedBytes;
    private long? _inputEndDueAt;
    private SocketError _cutError;

    internal FaultConnection(Connection inner, FaultPlan plan)
        : base(inner)
    {
        Plan = plan;
        _timer = new FaultTimer(Pump);
        _output = new FaultOutput(inner, plan, ResetBothEnds);
        _cutAt = plan.CutAtAge is { } age ? Reactor.Clock.GetTimestamp() + Reactor.ToClockTicks(age) : long.MaxValue;
        SetTimer();
    }

    public FaultPlan Plan { get; }

    private protected override SocketError Failure => _cutError != SocketError.Success ? _cutError : Inner.Error;

    private protected override long InnerUnsentBytes => _output.QueuedBytes + Inner.UnsentBytes;

    private bool IsBroken => Failure != SocketError.Success;

    /// <summary>Notes the time of arrival for new input, and passes on output that has waited long enough.</summary>
    private protected override void BeforePump()
    {
        var now = Reactor.Clock.GetTimestamp();
        if (now >= _cutAt)
            ResetBothEnds();
        if (!Inner.IsClosed)
        {
            var arrivedBytes = Inner.Input.Length - _inputQueue.Length;
            if (arrivedBytes > 0)
                _inputQueue.Add(now + Reactor.ToClockTicks(Plan.InputDelay), arrivedBytes);
            if (Inner.InputEnded || Inner.Error != SocketError.Success)
                _inputEndDueAt ??= now + Reactor.ToClockTicks(Plan.InputDelay);
            _inputQueue.GetDueBytes(now);
            _output.FlushDue(Reactor, now);
        }

        if (IsReleased && _output.QueuedBytes == 0)
            Inner.Close();
        SetTimer();
    }

    private protected override bool Pull()
    {
        if (_cutError != SocketError.Success)
        {
            DeliverFailure(_cutError);
            return false;
        }

        var now = Reactor.Clock.GetTimestamp();
        var readyBytes = Math.Min(_inputQueue.GetDueBytes(now), GetInputBytesUntil(Plan.EndInputAfterBytes));
        if (readyBytes > 0)
        {
            DeliverInput(Plan.ReadSize > 0 ? Math.Min(readyBytes, Plan.ReadSize) : readyBytes);
            return true;
        }

        if (GetInputBytesUntil(Plan.EndInputAfterBytes) == 0)
            DeliverEnd();
        else if (_inputQueue.Length == 0 && _inputEndDueAt <= now)
            DeliverInnerEnd();
        return false;
    }

    private protected override int Push(ReadOnlyMemory<byte> bytes)
    {
        if (IsBroken)
            return -1;
        var acceptedBytes = _output.Accept(Reactor, bytes.Span, Reactor.Clock.GetTimestamp());
        SetTimer();
        return acceptedBytes;
    }

    private protected override void ShutdownSend() => _output.End();

    private protected override void ReleaseInner(bool isAborted)
    {
        if (isAborted || IsBroken)
        {
            _output.Drop(Reactor);
            Inner.Abort();
        }
        else if (_output.QueuedBytes == 0)
        {
            Inner.Close();
        }
        else
        {
            // Waiting output is still sent, as long as a closing connection waits for its reader.
            Reactor.Schedule(LingerTimeout, () =>
            {
                _output.Drop(Reactor);
                Inner.Abort();
            });
        }

        SetTimer();
    }

    private protected override void Detach() => _timer.Cancel();

    private protected override void Attach()
    {
        base.Attach();
        SchedulePump();
    }

    private void DeliverInput(int count)
    {
        if (Plan.CutAfterInputBytes is not null)
            count = Math.Min(count, GetInputBytesUntil(Plan.CutAfterInputBytes));
        _receivedBytes += count;
        _inputQueue.Remove(count);
        if (count > 0)
            Deliver(Inner.Input[..count]);
        if (!Inner.IsClosed)
            Inner.Consume(count);
        if (GetInputBytesUntil(Plan.CutAfterInputBytes) == 0)
            ResetBothEnds();
    }

    private void DeliverInnerEnd()
    {
        if (Inner.Error != SocketError.Success)
            DeliverFailure(Inner.Error);
        else
            DeliverEnd();
    }

    private int GetInputBytesUntil(long? limit) =>
        limit is { } bytes ? (int)Math.Clamp(bytes - _receivedBytes, 0, int.MaxValue) : int.MaxValue;

    /// <summary>Breaks both ends, as if the network or a firewall had done it.</summary>
    private void ResetBothEnds()
    {
        if (IsBroken || IsReleased)
            return;
        _cutError = SocketError.ConnectionReset;
        _output.Drop(Reactor);
        Inner.Abort();
        SchedulePump();
    }

    private void SetTimer()
    {
        if (Inner.IsClosed)
        {
            _timer.Cancel();
            return;
        }

        var now = Reactor.Clock.GetTimestamp();
        var dueAt = Math.Min(_inputQueue.NextDueAt ?? long.MaxValue, _output.GetNextDueAt(now));
        if (_inputEndDueAt is { } endDueAt && endDueAt > now)
            dueAt = Math.Min(dueAt, endDueAt);
        if (_cutAt > now)
            dueAt = Math.Min(dueAt, _cutAt);
        if (dueAt != long.MaxValue)
            _timer.Set(Reactor, dueAt);
    }
}
