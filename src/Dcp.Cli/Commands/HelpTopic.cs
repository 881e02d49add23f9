using System.CommandLine;
using System.ComponentModel;
using System.Diagnostics;
using Dcp.Cli.Manual;
using Dcp.Cli.Top;
using Dcp.Net;

namespace Dcp.Cli.Commands;

/// <summary>
/// <c>dcp help TOPIC</c> for topics that are not commands: shows a page of the manual, or its text about a setting, a
/// column or a message.
/// </summary>
internal static class HelpTopic
{
    private const int MaxWidth = 100;

    /// <summary>Exit code of a shell that does not find a program.</summary>
    private const int CommandNotFoundExitCode = 127;

    /// <summary>Creates a command that never runs. It only gives shells the topics to complete.</summary>
    internal static Command CreateForCompletion(RootCommand root)
    {
        Argument<string[]> topic = new("TOPIC");
        topic.CompletionSources.Add(_ =>
            root.Subcommands.Where(command => !command.Hidden)
                .Select(command => command.Name)
                .Concat(ManualTopics.Names)
        );
        return new("help") { Hidden = true, Arguments = { topic } };
    }

    /// <summary>Finds the text for a help command; empty for other commands.</summary>
    internal static IReadOnlyList<PageBlock> Find(RootCommand root, string[] args) =>
        args is ["help", var first, ..]
        && !first.StartsWith('-')
        && root.Subcommands.All(command => command.Hidden || command.Name != first)
            ? ManualTopics.Find(string.Join(' ', args[1..]))
            : [];

    /// <summary>The page that has a command's name, and follows that command's help; empty if there is none.</summary>
    internal static IReadOnlyList<PageBlock> FindGuide(string[] args) =>
        args is ["help", var name] && ManualTopics.Names.Contains(name) ? ManualTopics.Find(name) : [];

    /// <summary>Prints the blocks. On a terminal, longer text is shown page by page.</summary>
    internal static async Task ShowAsync(IReadOnlyList<PageBlock> blocks)
    {
        var (width, height) = Console.IsOutputRedirected ? (MaxWidth, int.MaxValue) : TopTerminal.Size;
        var text = PageFormatter.Format(blocks, Math.Min(width, MaxWidth), TopTerminal.HasColours);
        if (text.AsSpan().Count('\n') < height || !await TryShowInPagerAsync(text))
            await Console.Out.WriteAsync(text);
    }

    /// <summary>Shows the text in a pager. False if this host has none.</summary>
    private static async Task<bool> TryShowInPagerAsync(string text)
    {
        ProcessStartInfo info = new("sh", ["-c", "exec ${PAGER:-less}"]) { RedirectStandardInput = true };
        info.Environment.TryAdd("LESS", "FRX");
        try
        {
            using var pager = ChildProcesses.Start(info);
            try
            {
                await pager.StandardInput.WriteAsync(text);
                pager.StandardInput.Close();
            }
            catch (IOException)
            {
                // The user has closed the pager.
            }

            await pager.WaitForExitAsync();
            return pager.ExitCode != CommandNotFoundExitCode;
        }
        catch (Win32Exception)
        {
            return false;
        }
    }
}
