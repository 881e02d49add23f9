using System.Buffers;
using System.Diagnostics;
using System.Runtime.InteropServices;

namespace Dcp.Server.Hosting;

/// <summary>
/// One destination of the log, with a thread of its own for writing. So a full disk or a blocked reader delays nothing
/// else. A line is dropped and counted if it cannot be written, or if too many are waiting. The next successful line is
/// preceded by one with the number of missing lines. Any thread.
/// </summary>
internal sealed class LogSink : IDisposable
{
    /// <summary>Limit of waiting lines in bytes, enough for some thousand lines.</summary>
    private const int MaxQueuedBytes = 1 << 20;

    /// <summary>Limit for several lines in one write. Writes to a pipe are atomic up to this size (PIPE_BUF).</summary>
    private const int MaxWriteSize = 4096;

    /// <summary>
    /// Time after a write for which routine lines are collected. Waking the thread for each would be a fifth of the
    /// cost of a login.
    /// </summary>
    private static readonly TimeSpan s_lingerTime = TimeSpan.FromMilliseconds(50);

    /// <summary>
    /// The number of writes in quick succession that need not linger. In a quiet log, a line is then there as soon as
    /// its client has seen the event.
    /// </summary>
    private const int MaxBurstWrites = 100;

    /// <summary>Time until the next attempt while lines are missing, if there is no new line before.</summary>
    private static readonly TimeSpan s_retryInterval = TimeSpan.FromSeconds(1);

    /// <summary>
    /// Limit for the time that callers wait for the file to be opened, or for the last lines at the end.
    /// </summary>
    private static readonly TimeSpan s_waitTimeout = TimeSpan.FromSeconds(1);

    private readonly object _lock = new();

    /// <summary>Held while the writer is used. It is never taken under <see cref="_lock"/>.</summary>
    private readonly Lock _writerLock = new();
    private readonly LogFileWriter _writer;
    private readonly ILogSinkObserver _observer;
    private readonly ArrayBufferWriter<byte> _batch = new(MaxWriteSize);
    private List<byte[]> _queue = [];
    private int _queuedBytes;
    private long _lostLineCount;
    private string _lossReason = "";
    private volatile bool _isFailing;
    private bool _isWriting;
    private bool _isThreadAsleep;

    /// <summary>The waiting lines have to be written without lingering.</summary>
    private bool _isUrgent;
    private bool _mustReopen;

    /// <summary>A token bucket: each write takes one token, and each <see cref="s_lingerTime"/> adds one.</summary>
    private double _burstTokens = MaxBurstWrites;
    private long _refilledAt = Stopwatch.GetTimestamp();
    private volatile bool _isDisposed;

    /// <param name="writer">The destination, which belongs to this object from now on.</param>
    internal LogSink(LogFileWriter writer, ILogSinkObserver observer)
    {
        _writer = writer;
        _observer = observer;
        new Thread(Run) { Name = "dcp-log", IsBackground = true }.Start();
    }

    internal string Name => _writer.Name;

    /// <summary>Writes a line. Does not block.</summary>
    /// <param name="isRoutine">The line may wait a moment for others.</param>
    internal void Write(byte[] line, bool isRoutine = false)
    {
        lock (_lock)
        {
            if (_isDisposed)
                return;
            if (_queuedBytes + line.Length <= MaxQueuedBytes)
            {
                _queue.Add(line);
                _queuedBytes += line.Length;
                if (_isThreadAsleep || (!isRoutine && !_isUrgent))
                    Wake();
                return;
            }
        }

        RecordLoss($"{Name} is not accepting log lines");
    }

    /// <summary>Writes a line on the caller's thread, which blocks as long as the destination does.</summary>
    internal void WriteNow(byte[] line)
    {
        lock (_writerLock)
        {
            if (!_isDisposed)
                TryWrite([line]);
        }
    }

    /// <summary>Opens the file again, and waits a short time for that.</summary>
    internal void Reopen()
    {
        lock (_lock)
        {
            _mustReopen = true;
            Wake();
            WaitUntil(() => !_mustReopen);
        }
    }

    /// <summary>Waits a short time until all lines are written.</summary>
    internal void Flush()
    {
        lock (_lock)
        {
            Wake();
            WaitUntil(() => _queue.Count == 0 && !_isWriting);
        }
    }

    /// <summary>Writes the waiting lines, if that is possible in a short time.</summary>
    public void Dispose()
    {
        lock (_lock)
        {
            _isDisposed = true;
            Flush();
        }
    }

    /// <summary>Called under the lock.</summary>
    private void Wake()
    {
        (_isUrgent, _isThreadAsleep) = (true, false);
        Monitor.PulseAll(_lock);
    }

    /// <summary>Called under the lock.</summary>
    private void WaitUntil(Func<bool> condition)
    {
        for (var startedAt = Stopwatch.GetTimestamp(); !condition(); )
        {
            var remaining = s_waitTimeout - Stopwatch.GetElapsedTime(startedAt);
            if (remaining <= TimeSpan.Zero || !Monitor.Wait(_lock, remaining))
                return;
        }
    }

    private void Run()
    {
        List<byte[]> lines = [];
        while (TryDequeue(ref lines, out var mustReopen))
        {
            lock (_writerLock)
            {
                if (mustReopen)
                    TryReopen();
                WriteInBatches(CollectionsMarshal.AsSpan(lines));
            }

            lines.Clear();
        }

        lock (_writerLock)
        {
            if (Interlocked.Read(ref _lostLineCount) > 0)
                TryWrite([]);
            _writer.Dispose();
        }
    }

    /// <summary>The next lines. False at the end.</summary>
    private bool TryDequeue(ref List<byte[]> lines, out bool mustReopen)
    {
        lock (_lock)
        {
            _isWriting = false;
            Monitor.PulseAll(_lock);
            if (!TryTakeBurstToken() && !_isUrgent && !_isDisposed)
                Monitor.Wait(_lock, s_lingerTime);
            while (_queue.Count == 0 && !_mustReopen && !_isDisposed)
            {
                _isThreadAsleep = true;
                if (!Monitor.Wait(_lock, _isFailing ? s_retryInterval : Timeout.InfiniteTimeSpan))
                    break;
            }

            mustReopen = _mustReopen;
            if (_isDisposed && _queue.Count == 0)
                return false;
            (_isWriting, _isThreadAsleep, _isUrgent) = (true, false, false);
            (lines, _queue) = (_queue, lines);
            _queuedBytes = 0;
            return true;
        }
    }

    private bool TryTakeBurstToken()
    {
        var now = Stopwatch.GetTimestamp();
        var tokens = _burstTokens + (Stopwatch.GetElapsedTime(_refilledAt, now) / s_lingerTime);
        (_burstTokens, _refilledAt) = (Math.Clamp(tokens - 1, 0, MaxBurstWrites), now);
        return _burstTokens >= 1;
    }

    private void WriteInBatches(ReadOnlySpan<byte[]> lines)
    {
        do
        {
            var (count, byteCount) = (0, 0);
            while (count < lines.Length && (count == 0 || byteCount + lines[count].Length <= MaxWriteSize))
                byteCount += lines[count++].Length;
            TryWrite(lines[..count]);
            lines = lines[count..];
        } while (!lines.IsEmpty);
    }

    private void TryReopen()
    {
        try
        {
            _writer.Reopen();
        }
#pragma warning disable CA1031 // No problem of the log may end the service.
        catch (Exception exception)
#pragma warning restore CA1031
        {
            _isFailing = true;
            if (_writer.IsOpen)
            {
                var text = $"{exception.Message}; logging continues in the old file until then";
                _observer.OnLinesLost(this, text, 0);
                TryWrite([_observer.FormatLine(text)]);
            }
            else
            {
                _observer.OnLinesLost(this, exception.Message, 0);
            }
        }

        lock (_lock)
        {
            _mustReopen = false;
            Monitor.PulseAll(_lock);
        }
    }

    /// <param name="lines">Empty if there is no new line, but perhaps an earlier loss to report.</param>
    private void TryWrite(ReadOnlySpan<byte[]> lines)
    {
        _batch.ResetWrittenCount();
        foreach (var line in lines)
            _batch.Write(line);
        var bytesWritten = 0;
        var lostLineCount = Interlocked.Read(ref _lostLineCount);
        try
        {
            if (lostLineCount > 0)
            {
                var text = $"log lines lost here: {lostLineCount} ({_lossReason})";
                _writer.Write(_observer.FormatLine(text), out _);
                Interlocked.Add(ref _lostLineCount, -lostLineCount);
            }

            _writer.Write(_batch.WrittenSpan, out bytesWritten);
            if (!_isFailing || _writer is { NeedsReopen: true, IsOpen: true })
                return;
            _isFailing = false;
            _observer.OnRecovered(this);
        }
#pragma warning disable CA1031 // For the same reason.
        catch (Exception exception)
#pragma warning restore CA1031
        {
            while (!lines.IsEmpty && (bytesWritten -= lines[0].Length) >= 0)
                lines = lines[1..];
            RecordLoss(exception.Message, lines.Length);
        }
    }

    private void RecordLoss(string reason, int lineCount = 1)
    {
        _lossReason = reason;
        _isFailing = true;
        Interlocked.Add(ref _lostLineCount, lineCount);
        _observer.OnLinesLost(this, reason, lineCount);
    }
}

/// <summary>Receives reports from a <see cref="LogSink"/>. Any thread; must not block.</summary>
internal interface ILogSinkObserver
{
    /// <summary>Formats a text as a line of the log.</summary>
    byte[] FormatLine(string text);

    /// <param name="lineCount">The number of lost lines; 0 if only a file could not be opened.</param>
    void OnLinesLost(LogSink sink, string text, int lineCount);

    /// <summary>Reports that lines are written again.</summary>
    void OnRecovered(LogSink sink);
}
