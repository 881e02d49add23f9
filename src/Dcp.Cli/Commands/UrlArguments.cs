using System.Runtime.InteropServices;
using Dcp.Cluster.Processes;
using Dcp.Server.Config;

namespace Dcp.Cli.Commands;

/// <summary>
/// Moves the URLs of <c>dcp serve</c> and <c>dcp check</c> from the command line to the environment. All users of a
/// host can read a command line, and the parser's messages repeat its words.
/// </summary>
internal static partial class UrlArguments
{
    /// <summary>
    /// Starts the program again in the same process, without the URLs. Returns the remaining words if there is no URL,
    /// or if the system refuses.
    /// </summary>
    internal static string[] MoveToEnvironment(string[] words)
    {
        if (words is not [ServeCommand.Name or CheckCommand.Name, ..] || !words.Any(IsUrl))
            return words;
        var urls = string.Join('\n', words.Where(IsUrl));
        string[] rest = [.. words.Where(word => !IsUrl(word))];

        // .NET keeps a copy of the environment, which the C library does not see.
        Environment.SetEnvironmentVariable(EnvironmentVariables.CommandLineVariable, urls);
        if (SetVariable(EnvironmentVariables.CommandLineVariable, urls, overwrite: 1) == 0)
            _ = Execute(SelfCommand.ArgumentsAsInvoked[0], [.. SelfCommand.ArgumentsAsInvoked, .. rest, null]);
        return rest;
    }

    /// <summary>Other connection strings count too, so that their error does not show the password.</summary>
    private static bool IsUrl(string word) =>
        (
            word.Contains("://", StringComparison.Ordinal)
            || word.Contains("password=", StringComparison.OrdinalIgnoreCase)
        ) && !File.Exists(word);

    [LibraryImport("libc", EntryPoint = "setenv", StringMarshalling = StringMarshalling.Utf8)]
    private static partial int SetVariable(string name, string value, int overwrite);

    [LibraryImport("libc", EntryPoint = "execv", StringMarshalling = StringMarshalling.Utf8)]
    private static partial int Execute(string program, string?[] words);
}
