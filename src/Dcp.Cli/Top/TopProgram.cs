using System.Globalization;
using System.Text;
using Dcp.Terminal;

namespace Dcp.Cli.Top;

/// <summary>Reads and shows the figures until the user quits.</summary>
internal sealed class TopProgram(TopReader reader, TimeSpan interval, TimeProvider clock)
{
    /// <summary>Rates and quantiles cover this many readings, so that they are steady enough to read.</summary>
    private const int Window = 5;

    private readonly List<TopReading> _readings = [];
    private string? _problem;
    private string _readAt = "";
    private int _scroll;
    private TopOrder _order;
    private string _filter = "";
    private bool _isTyping;

    /// <summary>Prints one screen as text, with the events of one interval.</summary>
    internal async Task OnceAsync(TextWriter output, CancellationToken cancellation)
    {
        var before = await reader.ReadAsync(cancellation);
        await Task.Delay(interval, clock, cancellation);
        var now = await reader.ReadAsync(cancellation);
        TopScreen screen = new(before, now, clock.GetElapsedTime(before.At, now.At).TotalSeconds);
        StringBuilder text = new();
        foreach (var line in screen.Head(Time()).Concat(screen.Body(int.MaxValue)))
        {
            TopPainter.Paint(text, line, int.MaxValue, colours: TopTerminal.HasColours);
            text.Append('\n');
        }

        await output.WriteAsync(text.ToString());
    }

    internal async Task RunAsync(TextWriter output, CancellationToken cancellation)
    {
        // The first reading comes before the screen changes, so that connection errors appear as plain text.
        Add(await reader.ReadAsync(cancellation));
        using TopTerminal terminal = new(output);
        do Show(terminal);
        while (
            await WatchAsync(terminal, token => Task.Delay(interval, clock, token), cancellation)
            && await WatchAsync(terminal, ReadAsync, cancellation)
        );
    }

    /// <summary>
    /// Handles keys during another task, such as the wait for a slow console. False if the user quits.
    /// </summary>
    private async Task<bool> WatchAsync(
        TopTerminal terminal,
        Func<CancellationToken, Task> begin,
        CancellationToken cancellation
    )
    {
        using var until = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        var task = begin(until.Token);
        var isEnough = false;
        while (!task.IsCompleted && !isEnough)
        {
            await Task.WhenAny(task, terminal.Events.WaitToReadAsync(until.Token).AsTask());
            cancellation.ThrowIfCancellationRequested();
            while (!isEnough && terminal.Events.TryRead(out var pressed))
            {
                isEnough = pressed is { } one && !Handle(one);
                Show(terminal);
            }
        }

        await until.CancelAsync();
        await task.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (!isEnough)
            await task;
        return !isEnough;
    }

    private void Add(TopReading reading)
    {
        _readings.Add(reading);
        _readAt = Time();
    }

    private async Task ReadAsync(CancellationToken cancellation)
    {
        try
        {
            var reading = await reader.ReadAsync(cancellation);

            // After a restart of the process, earlier counters cannot be compared.
            if (_problem is not null)
                _readings.Clear();
            Add(reading);
            if (_readings.Count > Window)
                _readings.RemoveAt(0);
            _problem = null;
        }
        catch (Exception e) when (e is IOException or OutsideFailedException)
        {
            _readings.RemoveRange(0, _readings.Count - 1);
            _problem = e.Message;
        }
    }

    /// <summary>Handles a key. False if the user quits.</summary>
    private bool Handle(ConsoleKeyInfo key)
    {
        if (_isTyping)
        {
            Type(key);
            return true;
        }

        if (key.KeyChar is 'q' or 'Q')
            return false;
        if (key.KeyChar is 's' or 'S')
            _order = (TopOrder)(((int)_order + 1) % Enum.GetValues<TopOrder>().Length);
        _isTyping = key.KeyChar == '/';
        if (key.Key == ConsoleKey.Escape)
            _filter = "";
        _scroll += key.Key switch
        {
            ConsoleKey.DownArrow or ConsoleKey.J => 1,
            ConsoleKey.UpArrow or ConsoleKey.K => -1,
            ConsoleKey.PageDown or ConsoleKey.Spacebar => TopTerminal.Size.Height / 2,
            ConsoleKey.PageUp => -TopTerminal.Size.Height / 2,
            ConsoleKey.Home => -_scroll,
            _ => 0,
        };
        return true;
    }

    /// <summary>Handles a key of the filter's text. Enter ends the input, and Escape cancels it.</summary>
    private void Type(ConsoleKeyInfo key)
    {
        _isTyping = key.Key is not (ConsoleKey.Enter or ConsoleKey.Escape);
        if (key.Key == ConsoleKey.Escape)
            _filter = "";
        else if (key.Key == ConsoleKey.Backspace)
            _filter = _filter[..^Math.Min(1, _filter.Length)];
        else if (!char.IsControl(key.KeyChar))
            _filter += key.KeyChar;
    }

    private void Show(TopTerminal terminal)
    {
        var (width, height) = TopTerminal.Size;
        var (before, now) = (_readings.Count > 1 ? _readings[0] : null, _readings[^1]);
        TopScreen screen = new(before, now, before is null ? 0 : clock.GetElapsedTime(before.At, now.At).TotalSeconds);
        List<IReadOnlyList<TopCell>> lines = [.. screen.Head(_readAt, _problem is not null, width)];
        if (_problem is { } problem)
            lines.Add([new(Admin.AnswerText.Printable(problem), TopShade.Bad)]);
        List<TopCell[]> body = [.. screen.Body(width, _order, _filter)];
        var room = Math.Max(1, height - lines.Count - 1);
        _scroll = Math.Clamp(_scroll, 0, Math.Max(0, body.Count - room));
        lines.AddRange(body.Skip(_scroll).Take(room));
        while (lines.Count < height - 1)
            lines.Add([]);
        var below = Math.Max(0, body.Count - _scroll - room);
        lines.Add([new(Keys(below), TopShade.Faint)]);
        terminal.Show(lines, width, TopTerminal.HasColours);
    }

    private string Keys(int below)
    {
        if (_isTyping)
            return $"filter: {_filter}_   Enter to apply, Esc to clear";
        var filter = _filter.Length > 0 ? $"filter: {_filter} (Esc to clear)" : "/ filter";
        var more = below > 0 || _scroll > 0 ? $"   {below} more lines: arrows, PgDn" : "";
        return $"q quit   s sorted by {_order.ToLabel()}   {filter}{more}";
    }

    private string Time() => clock.GetLocalNow().ToString("HH:mm:ss", CultureInfo.InvariantCulture);
}
