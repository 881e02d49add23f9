using System.Globalization;
using System.Text;
using Dcp.Terminal;

namespace Dcp.Cli.Top;

/// <summary>Reads and shows the stats until the user quits.</summary>
internal sealed class TopProgram(TopReader reader, TimeSpan interval, TimeProvider clock)
{
    /// <summary>Rates and quantiles cover this many samples, so that they are steady enough to read.</summary>
    private const int WindowSize = 5;

    private readonly List<TopSample> _samples = [];
    private string? _readError;
    private string _sampleTimeText = "";
    private int _scrollOffset;
    private TopOrder _order;
    private string _filter = "";
    private bool _isEditingFilter;

    /// <summary>Prints one screen as text, with the events of one interval.</summary>
    internal async Task RunOnceAsync(TextWriter output, CancellationToken cancellation)
    {
        var before = await reader.ReadAsync(cancellation);
        await Task.Delay(interval, clock, cancellation);
        var now = await reader.ReadAsync(cancellation);
        TopScreen screen = new(before, now, clock.GetElapsedTime(before.Timestamp, now.Timestamp).TotalSeconds);
        StringBuilder text = new();
        foreach (var line in screen.GetHeaderLines(FormatCurrentTime()).Concat(screen.GetBodyLines(int.MaxValue)))
        {
            TopRenderer.Render(text, line, int.MaxValue, useColours: TopTerminal.HasColours);
            text.Append('\n');
        }

        await output.WriteAsync(text, cancellation);
    }

    internal async Task RunAsync(TextWriter output, CancellationToken cancellation)
    {
        // The first sample comes before the screen changes, so that connection errors appear as plain text.
        AddSample(await reader.ReadAsync(cancellation));
        using TopTerminal terminal = new(output);
        do Render(terminal);
        while (
            await HandleKeysWhileAsync(terminal, token => Task.Delay(interval, clock, token), cancellation)
            && await HandleKeysWhileAsync(terminal, ReadSampleAsync, cancellation)
        );
    }

    /// <summary>
    /// Handles keys during another task, such as the wait for a slow console. False if the user quits.
    /// </summary>
    private async Task<bool> HandleKeysWhileAsync(
        TopTerminal terminal,
        Func<CancellationToken, Task> startTask,
        CancellationToken cancellation
    )
    {
        using var stopSource = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        var task = startTask(stopSource.Token);
        var shouldQuit = false;
        while (!task.IsCompleted && !shouldQuit)
        {
            await Task.WhenAny(task, terminal.Events.WaitToReadAsync(stopSource.Token).AsTask());
            cancellation.ThrowIfCancellationRequested();
            while (!shouldQuit && terminal.Events.TryRead(out var keyOrResize))
            {
                shouldQuit = keyOrResize is { } key && !HandleKey(key);
                Render(terminal);
            }
        }

        await stopSource.CancelAsync();
        await task.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (!shouldQuit)
            await task;
        return !shouldQuit;
    }

    private void AddSample(TopSample sample)
    {
        _samples.Add(sample);
        _sampleTimeText = FormatCurrentTime();
    }

    private async Task ReadSampleAsync(CancellationToken cancellation)
    {
        try
        {
            var sample = await reader.ReadAsync(cancellation);

            // After a restart of the process, earlier counters cannot be compared.
            if (_readError is not null)
                _samples.Clear();
            AddSample(sample);
            if (_samples.Count > WindowSize)
                _samples.RemoveAt(0);
            _readError = null;
        }
        catch (Exception e) when (e is IOException or ExternalFailureException)
        {
            _samples.RemoveRange(0, _samples.Count - 1);
            _readError = e.Message;
        }
    }

    /// <summary>Handles a key. False if the user quits.</summary>
    private bool HandleKey(ConsoleKeyInfo key)
    {
        if (_isEditingFilter)
        {
            HandleFilterKey(key);
            return true;
        }

        if (key.KeyChar is 'q' or 'Q')
            return false;
        if (key.KeyChar is 's' or 'S')
            _order = (TopOrder)(((int)_order + 1) % Enum.GetValues<TopOrder>().Length);
        _isEditingFilter = key.KeyChar == '/';
        if (key.Key == ConsoleKey.Escape)
            _filter = "";
        _scrollOffset += key.Key switch
        {
            ConsoleKey.DownArrow or ConsoleKey.J => 1,
            ConsoleKey.UpArrow or ConsoleKey.K => -1,
            ConsoleKey.PageDown or ConsoleKey.Spacebar => TopTerminal.Size.Height / 2,
            ConsoleKey.PageUp => -TopTerminal.Size.Height / 2,
            ConsoleKey.Home => -_scrollOffset,
            _ => 0,
        };
        return true;
    }

    /// <summary>Handles a key of the filter's text. Enter ends the input, and Escape cancels it.</summary>
    private void HandleFilterKey(ConsoleKeyInfo key)
    {
        _isEditingFilter = key.Key is not (ConsoleKey.Enter or ConsoleKey.Escape);
        if (key.Key == ConsoleKey.Escape)
            _filter = "";
        else if (key.Key == ConsoleKey.Backspace)
            _filter = _filter[..^Math.Min(1, _filter.Length)];
        else if (!char.IsControl(key.KeyChar))
            _filter += key.KeyChar;
    }

    private void Render(TopTerminal terminal)
    {
        var (width, height) = TopTerminal.Size;
        var (before, now) = (_samples.Count > 1 ? _samples[0] : null, _samples[^1]);
        TopScreen screen = new(
            before,
            now,
            before is null ? 0 : clock.GetElapsedTime(before.Timestamp, now.Timestamp).TotalSeconds
        );
        List<IReadOnlyList<TopCell>> lines = [.. screen.GetHeaderLines(_sampleTimeText, _readError is not null, width)];
        if (_readError is { } problem)
            lines.Add([new(Admin.ResultFormatter.Sanitize(problem), TopStyle.Bad)]);
        List<TopCell[]> body = [.. screen.GetBodyLines(width, _order, _filter)];
        var visibleRows = Math.Max(1, height - lines.Count - 1);
        _scrollOffset = Math.Clamp(_scrollOffset, 0, Math.Max(0, body.Count - visibleRows));
        lines.AddRange(body.Skip(_scrollOffset).Take(visibleRows));
        while (lines.Count < height - 1)
            lines.Add([]);
        var hiddenRows = Math.Max(0, body.Count - _scrollOffset - visibleRows);
        lines.Add([new(FormatKeyHelp(hiddenRows), TopStyle.Faint)]);
        terminal.Show(lines, width, TopTerminal.HasColours);
    }

    private string FormatKeyHelp(int hiddenRows)
    {
        if (_isEditingFilter)
            return $"filter: {_filter}_   Enter to apply, Esc to clear";
        var filter = _filter.Length > 0 ? $"filter: {_filter} (Esc to clear)" : "/ filter";
        var more = hiddenRows > 0 || _scrollOffset > 0 ? $"   {hiddenRows} more lines: arrows, PgDn" : "";
        return $"q quit   s sorted by {_order.ToLabel()}   {filter}{more}";
    }

    private string FormatCurrentTime() => clock.GetLocalNow().ToString("HH:mm:ss", CultureInfo.InvariantCulture);
}
