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
        _output = new FaultOutput(inner, plan, Cut);
        _cutAt = plan.CutAtAge is { } age ? Reactor.Clock.GetTimestamp() + Reactor.ToTicks(age) : long.MaxValue;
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
            Cut();
        if (!Inner.IsClosed)
        {
            var arrived = Inner.Input.Length - _inputQueue.Length;
            if (arrived > 0)
                _inputQueue.Add(now + Reactor.ToTicks(Plan.InputDelay), arrived);
            if (Inner.InputEnded || Inner.Error != SocketError.Success)
                _inputEndDueAt ??= now + Reactor.ToTicks(Plan.InputDelay);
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
        var ready = Math.Min(_inputQueue.GetDueBytes(now), GetRemaining(Plan.EndInputAfter));
        if (ready > 0)
        {
            DeliverInput(Plan.ReadSize > 0 ? Math.Min(ready, Plan.ReadSize) : ready);
            return true;
        }

        if (GetRemaining(Plan.EndInputAfter) == 0)
            DeliverEnd();
        else if (_inputQueue.Length == 0 && _inputEndDueAt <= now)
            DeliverInnerEnd();
        return false;
    }

    private protected override int Push(ReadOnlyMemory<byte> bytes)
    {
        if (IsBroken)
            return -1;
        var taken = _output.Accept(Reactor, bytes.Span, Reactor.Clock.GetTimestamp());
        SetTimer();
        return taken;
    }

    private protected override void ShutdownSend() => _output.End();

    private protected override void ReleaseInner(bool aborted)
    {
        if (aborted || IsBroken)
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
        if (Plan.CutAfterInput is not null)
            count = Math.Min(count, GetRemaining(Plan.CutAfterInput));
        _receivedBytes += count;
        _inputQueue.Remove(count);
        if (count > 0)
            Deliver(Inner.Input[..count]);
        if (!Inner.IsClosed)
            Inner.Consume(count);
        if (GetRemaining(Plan.CutAfterInput) == 0)
            Cut();
    }

    private void DeliverInnerEnd()
    {
        if (Inner.Error != SocketError.Success)
            DeliverFailure(Inner.Error);
        else
            DeliverEnd();
    }

    private int GetRemaining(long? limit) =>
        limit is { } bytes ? (int)Math.Clamp(bytes - _receivedBytes, 0, int.MaxValue) : int.MaxValue;

    /// <summary>Breaks both ends, as if the network or a firewall had done it.</summary>
    private void Cut()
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
        var due = Math.Min(_inputQueue.NextDue ?? long.MaxValue, _output.NextDue(now));
        if (_inputEndDueAt is { } end && end > now)
            due = Math.Min(due, end);
        if (_cutAt > now)
            due = Math.Min(due, _cutAt);
        if (due != long.MaxValue)
            _timer.Set(Reactor, due);
    }
}
