using System.Runtime.InteropServices;
using System.Text;
using System.Threading.Channels;

namespace Dcp.Cli.Top;

/// <summary>
/// The terminal while dcp uses it: the alternate screen, no cursor, single keys, and changes of its size. Disposing
/// restores it.
/// </summary>
internal sealed class TopTerminal : IDisposable
{
    private const string EnterSequence = "\u001b[?1049h\u001b[?25l";
    private const string LeaveSequence = "\u001b[?25h\u001b[?1049l";
    private const int MinWidth = 20,
        MinHeight = 4;

    private readonly TextWriter _output;
    private readonly PosixSignalRegistration _resizeRegistration;
    private readonly Channel<ConsoleKeyInfo?> _events = Channel.CreateBounded<ConsoleKeyInfo?>(
        new BoundedChannelOptions(64) { FullMode = BoundedChannelFullMode.DropOldest }
    );

    internal TopTerminal(TextWriter output)
    {
        _output = output;
        _output.Write(EnterSequence);
        _output.Flush();
#pragma warning disable CA1416 // dcp only runs on Linux.
        _resizeRegistration = PosixSignalRegistration.Create(PosixSignal.SIGWINCH, _ => _events.Writer.TryWrite(null));
#pragma warning restore CA1416
        if (Console.IsInputRedirected)
            return;

        // Reading a key blocks, and the program does not wait for this thread at its end.
        Thread keyThread = new(ReadKeys) { IsBackground = true, Name = "keys" };
        keyThread.Start();
    }

    /// <summary>The pressed keys; null for a changed size.</summary>
    internal ChannelReader<ConsoleKeyInfo?> Events => _events.Reader;

    internal static bool HasColours =>
        !Console.IsOutputRedirected
        && string.IsNullOrEmpty(Environment.GetEnvironmentVariable("NO_COLOR"))
        && Environment.GetEnvironmentVariable("TERM") is not (null or "" or "dumb");

    internal static (int Width, int Height) Size =>
        (Math.Max(MinWidth, Console.WindowWidth), Math.Max(MinHeight, Console.WindowHeight));

    /// <summary>Writes over the old content, line by line, to avoid flicker.</summary>
    internal void Show(IReadOnlyList<IReadOnlyList<TopCell>> lines, int width, bool useColours)
    {
        StringBuilder frame = new("\u001b[H");
        for (var i = 0; i < lines.Count; i++)
        {
            if (i > 0)
                frame.Append("\r\n");
            TopRenderer.Render(frame, lines[i], width, useColours);
            frame.Append("\u001b[K");
        }

        _output.Write(frame.Append("\u001b[J"));
        _output.Flush();
    }

    public void Dispose()
    {
        _resizeRegistration.Dispose();
        _output.Write(LeaveSequence);
        _output.Flush();
    }

    private void ReadKeys()
    {
        try
        {
            while (true)
                _events.Writer.TryWrite(Console.ReadKey(intercept: true));
        }
        catch (Exception e) when (e is InvalidOperationException or IOException)
        {
            // The terminal was closed, which a signal reports too.
        }
    }
}
