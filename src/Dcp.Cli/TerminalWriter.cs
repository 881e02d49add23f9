using System.Text;

namespace Dcp.Cli;

/// <summary>
/// Discards output once the terminal is closed, as .NET does for a closed pipe. Otherwise, the first progress message
/// after a lost SSH connection would abort a command's cleanup.
/// </summary>
internal sealed class TerminalWriter(TextWriter terminal) : TextWriter
{
    public override Encoding Encoding => terminal.Encoding;

    /// <summary>Leaves redirected output alone, because a full disk must remain an error.</summary>
    internal static void Install()
    {
        if (!Console.IsOutputRedirected)
            Console.SetOut(new TerminalWriter(Console.Out));
        if (!Console.IsErrorRedirected)
            Console.SetError(new TerminalWriter(Console.Error));
    }

    public override void Write(char value) => Write(value.ToString());

    public override void Write(char[] buffer, int index, int count) => Write(new string(buffer, index, count));

    public override void WriteLine(string? value) => Write(value + NewLine);

    public override void Write(string? value)
    {
        try
        {
            terminal.Write(value);
        }
        catch (IOException)
        {
            // The terminal is gone, and SIGHUP stops the command.
        }
    }
}
