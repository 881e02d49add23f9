using System.Diagnostics;

namespace Dcp.Server.Hosting;

/// <summary>
/// One destination of the log, with a thread of its own for writing. So a full disk or a blocked reader delays nothing
/// else. A line is dropped and counted if it cannot be written, or if too many are waiting. The next successful line is
/// preceded by one with the number of missing lines. Any thread.
/// </summary>
internal sealed class LogOutlet : IDisposable
{
    /// <summary>Limit of waiting lines in bytes, enough for some thousand lines.</summary>
    private const int MostWaiting = 1 << 20;

    /// <summary>Time until the next attempt while lines are missing, if there is no new line before.</summary>
    private static readonly TimeSpan s_retry = TimeSpan.FromSeconds(1);

    /// <summary>
    /// Limit for the time that callers wait for the file to be opened, or for the last lines at the end.
    /// </summary>
    private static readonly TimeSpan s_patience = TimeSpan.FromSeconds(1);

    private readonly object _gate = new();
    private readonly LogTarget _target;
    private readonly ILogOffice _office;
    private List<byte[]> _waiting = [];
    private int _waitingBytes;
    private long _missing;
    private string _reason = "";
    private volatile bool _isTroubled;
    private bool _isWriting;
    private bool _mustReopen;
    private bool _hasEnded;

    /// <param name="target">The destination, which belongs to this object from now on.</param>
    internal LogOutlet(LogTarget target, ILogOffice office)
    {
        _target = target;
        _office = office;
        new Thread(Run) { Name = "dcp-log", IsBackground = true }.Start();
    }

    internal string Name => _target.Name;

    /// <summary>Writes a line. Does not block.</summary>
    internal void Write(byte[] line)
    {
        lock (_gate)
        {
            if (_hasEnded)
                return;
            if (_waitingBytes + line.Length <= MostWaiting)
            {
                _waiting.Add(line);
                _waitingBytes += line.Length;
                if (!_isWriting)
                    Monitor.PulseAll(_gate);
                return;
            }
        }

        Lose($"{Name} is not accepting log lines");
    }

    /// <summary>Opens the file again, and waits a short time for that.</summary>
    internal void Reopen()
    {
        lock (_gate)
        {
            _mustReopen = true;
            Monitor.PulseAll(_gate);
            WaitUntil(() => !_mustReopen);
        }
    }

    /// <summary>Waits a short time until all lines are written.</summary>
    internal void Flush()
    {
        lock (_gate)
            WaitUntil(() => _waiting.Count == 0 && !_isWriting);
    }

    /// <summary>Writes the waiting lines, if that is possible in a short time.</summary>
    public void Dispose()
    {
        lock (_gate)
        {
            _hasEnded = true;
            Monitor.PulseAll(_gate);
            WaitUntil(() => _waiting.Count == 0 && !_isWriting);
        }
    }

    /// <summary>Called with the gate.</summary>
    private void WaitUntil(Func<bool> isSo)
    {
        for (var began = Stopwatch.GetTimestamp(); !isSo(); )
        {
            var left = s_patience - Stopwatch.GetElapsedTime(began);
            if (left <= TimeSpan.Zero || !Monitor.Wait(_gate, left))
                return;
        }
    }

    private void Run()
    {
        List<byte[]> lines = [];
        while (Next(ref lines, out var mustReopen))
        {
            if (mustReopen)
                TryReopen();
            if (lines.Count == 0)
                TryWrite([]);
            foreach (var line in lines)
                TryWrite(line);
            lines.Clear();
        }

        if (Interlocked.Read(ref _missing) > 0)
            TryWrite([]);
        _target.Dispose();
    }

    /// <summary>The next lines. False at the end.</summary>
    private bool Next(ref List<byte[]> lines, out bool mustReopen)
    {
        lock (_gate)
        {
            _isWriting = false;
            Monitor.PulseAll(_gate);
            while (_waiting.Count == 0 && !_mustReopen && !_hasEnded)
            {
                if (!Monitor.Wait(_gate, _isTroubled ? s_retry : Timeout.InfiniteTimeSpan))
                    break;
            }

            mustReopen = _mustReopen;
            if (_hasEnded && _waiting.Count == 0)
                return false;
            _isWriting = true;
            (lines, _waiting) = (_waiting, lines);
            _waitingBytes = 0;
            return true;
        }
    }

    private void TryReopen()
    {
        try
        {
            _target.Reopen();
        }
#pragma warning disable CA1031 // No problem of the log may end the service.
        catch (Exception exception)
#pragma warning restore CA1031
        {
            _isTroubled = true;
            if (_target.IsOpen)
            {
                var text = $"{exception.Message}; logging continues in the old file until then";
                _office.Lost(this, text, 0);
                TryWrite(_office.Line(text));
            }
            else
            {
                _office.Lost(this, exception.Message, 0);
            }
        }

        lock (_gate)
        {
            _mustReopen = false;
            Monitor.PulseAll(_gate);
        }
    }

    /// <param name="line">Empty if there is no new line, but perhaps an earlier loss to report.</param>
    private void TryWrite(byte[] line)
    {
        var missing = Interlocked.Read(ref _missing);
        try
        {
            if (missing > 0)
            {
                var text = $"log lines lost here: {missing} ({_reason})";
                _target.Write(_office.Line(text));
                Interlocked.Add(ref _missing, -missing);
            }

            _target.Write(line);
            if (!_isTroubled || _target is { IsStale: true, IsOpen: true })
                return;
            _isTroubled = false;
            _office.Recovered(this);
        }
#pragma warning disable CA1031 // For the same reason.
        catch (Exception exception)
#pragma warning restore CA1031
        {
            Lose(exception.Message, line.Length > 0 ? 1 : 0);
        }
    }

    private void Lose(string reason, int lines = 1)
    {
        _reason = reason;
        _isTroubled = true;
        Interlocked.Add(ref _missing, lines);
        _office.Lost(this, reason, lines);
    }
}
