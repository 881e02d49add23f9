using System.Globalization;
using System.Text;
using Dcp.Server.Config;
using Dcp.Server.Telemetry;
using Microsoft.Extensions.Logging;

namespace Dcp.Server.Hosting;

/// <summary>
/// Writes each log line directly to stderr and to logfile, in PgBouncer's format, <c>2026-01-31 12:00:00.123 UTC [pid]
/// LEVEL text</c>, or as a JSON object (<see cref="JsonLine"/>). A line break in a message is followed by a tab, so
/// that events can be distinguished. Other control characters are written as <c>\x1b</c>, because clients choose names,
/// and a terminal would interpret them. Any thread; with log_async, none waits for a disk or a reader.
/// </summary>
internal sealed class LineLoggerProvider : ILoggerProvider, ILogger, ILogSinkObserver, ILogOutput
{
    private static readonly byte[] s_pidBytes = Encoding.ASCII.GetBytes($" UTC [{Environment.ProcessId}] ");

    private readonly TimeProvider _clock;
    private readonly LogFormat _format;
    private readonly LogSink? _stderrIfEnabled;
    private readonly LogSink _stderr;
    private readonly bool _keepsFileOpen;
    private volatile LogSink? _fileSink;

    /// <summary>The sink of the previous logfile. Lines that it loses are no longer reported.</summary>
    private volatile LogSink? _previousFileSink;
    private volatile bool _isSyslogFailing;

    /// <param name="toStderr">If false, stderr only gets problems of the log itself.</param>
    /// <param name="file">If the file cannot be opened, stderr gets the reason, and later lines try again.</param>
    /// <param name="keepsFileOpen">If false, the file is opened for each line.</param>
    internal LineLoggerProvider(
        TimeProvider clock,
        bool toStderr,
        string? file,
        LogFormat format = LogFormat.Text,
        bool keepsFileOpen = true
    )
    {
        _clock = clock;
        _format = format;
        Problems = new Problems(clock);
        _stderr = new LogSink(new LogFileWriter(null), this);
        _stderrIfEnabled = toStderr ? _stderr : null;
        _keepsFileOpen = keepsFileOpen;
        _fileSink = OpenFileSink(file);
    }

    public Problems Problems { get; }

    /// <summary>The system's log, which also gets the lines; null for none.</summary>
    internal Syslog? Syslog
    {
        get => Volatile.Read(ref _syslog);
        init => _syslog = value;
    }

    private Syslog? _syslog;

    /// <summary>
    /// The log level: 0 for LOG and above, 1 for DEBUG, 2 for NOISE. At the start, the command line may raise it.
    /// </summary>
    internal int Verbosity { get; set; }

    /// <summary>Lines are written by the threads of the <see cref="LogSink"/>s, not by their callers.</summary>
    internal bool IsAsync { get; set; } = true;

    public ILogger CreateLogger(string categoryName) => this;

    public IDisposable? BeginScope<TState>(TState state)
        where TState : notnull => null;

    public bool IsEnabled(LogLevel logLevel) =>
        logLevel switch
        {
            LogLevel.Trace => Verbosity >= 2,
            LogLevel.Debug => Verbosity >= 1,
            _ => true,
        };

    public void Log<TState>(
        LogLevel logLevel,
        EventId eventId,
        TState state,
        Exception? exception,
        Func<TState, Exception?, string> formatter
    )
    {
        if (!IsEnabled(logLevel))
            return;
        var message = formatter(state, exception);
        var text = Sanitize(exception is null ? message : $"{message}: {exception}");
        var now = _clock.GetUtcNow();
        var line =
            _format == LogFormat.Json
                ? JsonLine.Format(now, GetLevelName(logLevel), eventId.Id, message, state, exception)
                : FormatTextLine(now, logLevel, text);
        var isRoutine = eventId.Id is PoolerLog.LoginEventId or PoolerLog.CloseEventId;
        foreach (var sink in (ReadOnlySpan<LogSink?>)[_stderrIfEnabled, _fileSink])
        {
            if (IsAsync)
                sink?.Write(line, isRoutine);
            else
                sink?.WriteNow(line);
        }

        SendToSyslog(logLevel, now, text);
    }

    public void Reopen() => _fileSink?.Reopen();

    /// <summary>One caller at a time.</summary>
    /// <inheritdoc/>
    public void Configure(PoolerSettings oldSettings, PoolerSettings newSettings)
    {
        IsAsync = newSettings.LogAsync;
        if (newSettings.Verbose != oldSettings.Verbose)
            Verbosity = newSettings.Verbose;
        var (oldSink, syslog) = (_fileSink, Syslog);
        if (newSettings.LogFile != (oldSink?.Name ?? ""))
        {
            _fileSink = OpenFileSink(newSettings.LogFile);
            _previousFileSink = oldSink;
            oldSink?.Dispose();
            _ = Problems.Resolve(ProblemKind.Log, oldSink?.Name ?? "");
        }

        (string, string)? syslogName = newSettings.Syslog
            ? (newSettings.SyslogIdent, newSettings.SyslogFacility)
            : null;
        if (syslogName == syslog?.Identity)
            return;
        Volatile.Write(ref _syslog, syslogName is var (ident, facility) ? new Syslog(ident, facility) : null);
        syslog?.Dispose();
        _ = Problems.Resolve(ProblemKind.Log, "syslog");
    }

    private LogSink? OpenFileSink(string? file)
    {
        if (string.IsNullOrEmpty(file))
            return null;
        LogSink sink = new(new LogFileWriter(file, closesAfterWrite: !_keepsFileOpen), this);
        sink.Reopen();
        _stderr.Flush();
        return sink;
    }

    /// <summary>Waits a short time until all lines are written.</summary>
    internal void Flush()
    {
        _fileSink?.Flush();
        _stderr.Flush();
    }

    public void Dispose()
    {
        _fileSink?.Dispose();
        _stderr.Dispose();
        Syslog?.Dispose();
    }

    byte[] ILogSinkObserver.FormatLine(string text) => FormatLine(_clock.GetUtcNow(), text);

    void ILogSinkObserver.OnLinesLost(LogSink sink, string text, int lineCount)
    {
        if (sink == _previousFileSink || !Problems.Add(CreateProblem(sink.Name, text), lineCount))
            return;
        var now = _clock.GetUtcNow();
        var line = FormatLine(now, text);
        if (sink != _stderr)
            _stderr.Write(line);
        else
            _fileSink?.Write(line);
        SendToSyslog(LogLevel.Warning, now, text);
    }

    void ILogSinkObserver.OnRecovered(LogSink sink) => Problems.Resolve(ProblemKind.Log, sink.Name);

    private static Problem CreateProblem(string output, string summary) =>
        new(ProblemKind.Log, Severity.Warning, output)
        {
            Summary = summary,
            Remedy = "Check the log's directory, permissions and disk space, or the program that reads it.",
        };

    private void SendToSyslog(LogLevel level, DateTimeOffset now, string text)
    {
        if (Syslog is not { } syslog)
            return;
        var failure = syslog.Write(level, now, text);
        if (syslog != Syslog)
            return; // SET or RELOAD has just replaced it.
        if (failure is not null)
        {
            _isSyslogFailing = true;
            _ = Problems.Add(CreateProblem("syslog", $"cannot write the log to syslog: {failure}"));
        }
        else if (_isSyslogFailing)
        {
            _isSyslogFailing = false;
            _ = Problems.Resolve(ProblemKind.Log, "syslog");
        }
    }

    private byte[] FormatLine(DateTimeOffset now, string text) =>
        _format == LogFormat.Json
            ? JsonLine.Format(now, GetLevelName(LogLevel.Warning), 0, text, null, null)
            : FormatTextLine(now, LogLevel.Warning, text);

    /// <summary>
    /// Formats a text line. Each connection logs two, so this avoids custom date formats, which are slow.
    /// </summary>
    private static byte[] FormatTextLine(DateTimeOffset now, LogLevel level, string text)
    {
        Span<byte> isoTime = stackalloc byte[32];
        now.UtcDateTime.TryFormat(isoTime, out _, "O", CultureInfo.InvariantCulture);
        isoTime["yyyy-MM-dd".Length] = (byte)' ';
        var time = isoTime[.."yyyy-MM-dd HH:mm:ss.fff".Length];
        var rest = string.Concat(GetLevelName(level), " ", text.Replace("\n", "\n\t", StringComparison.Ordinal), "\n");
        var prefixLength = time.Length + s_pidBytes.Length;
        var line = new byte[prefixLength + Encoding.UTF8.GetByteCount(rest)];
        time.CopyTo(line);
        s_pidBytes.CopyTo(line, time.Length);
        Encoding.UTF8.GetBytes(rest, line.AsSpan(prefixLength));
        return line;
    }

    private static string Sanitize(string text)
    {
        if (!text.AsSpan().ContainsAnyExceptInRange(' ', '~'))
            return text;
        StringBuilder? sanitized = null;
        for (var i = 0; i < text.Length; i++)
        {
            var isUnsafe = char.IsControl(text[i]) && text[i] is not ('\n' or '\t');
            if (isUnsafe)
                sanitized ??= new StringBuilder(text, 0, i, text.Length + 16);
            if (isUnsafe)
                sanitized!.Append(CultureInfo.InvariantCulture, $"\\x{(int)text[i]:x2}");
            else
                sanitized?.Append(text[i]);
        }

        return sanitized?.ToString() ?? text;
    }

    private static string GetLevelName(LogLevel level) =>
        level switch
        {
            LogLevel.Critical => "FATAL",
            LogLevel.Error => "ERROR",
            LogLevel.Warning => "WARNING",
            LogLevel.Debug => "DEBUG",
            LogLevel.Trace => "NOISE",
            _ => "LOG",
        };
}
