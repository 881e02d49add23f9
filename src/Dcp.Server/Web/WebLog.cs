using Dcp.Server.Telemetry;
using Microsoft.Extensions.Logging;

namespace Dcp.Server.Web;

/// <summary>
/// Writes Kestrel's warnings to dcp's log, at most one in ten seconds, because any client can cause them. Also serves
/// as Kestrel's service provider, which only needs a logger factory. Any thread.
/// </summary>
internal sealed class WebLog(PoolerLog log, TimeProvider clock) : ILoggerFactory, ILogger, IServiceProvider
{
    private static readonly TimeSpan s_minLogInterval = TimeSpan.FromSeconds(10);

    private readonly Lock _lock = new();
    private long? _loggedAt;
    private int _suppressedCount;

    public ILogger CreateLogger(string categoryName) => this;

    public void AddProvider(ILoggerProvider provider) => throw new NotSupportedException();

    public object? GetService(Type serviceType) => serviceType == typeof(ILoggerFactory) ? this : null;

    public IDisposable? BeginScope<TState>(TState state)
        where TState : notnull => null;

    public bool IsEnabled(LogLevel logLevel) => logLevel >= LogLevel.Warning;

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
        int suppressedCount;
        lock (_lock)
        {
            if (_loggedAt is { } last && clock.GetElapsedTime(last) < s_minLogInterval)
            {
                _suppressedCount++;
                return;
            }

            _loggedAt = clock.GetTimestamp();
            suppressedCount = _suppressedCount;
            _suppressedCount = 0;
        }

        var suffix = suppressedCount > 0 ? $" ({suppressedCount} earlier messages suppressed)" : "";
        log.Warn($"web: {formatter(state, exception)}{(exception is null ? "" : $": {exception.Message}")}{suffix}");
    }

    public void Dispose() { }
}
