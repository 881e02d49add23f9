using System.CommandLine;
using Dcp.Server.Config;
using Dcp.Server.Hosting;

namespace Dcp.Cli.Commands;

/// <summary>
/// The command line if the program is called <c>pgbouncer</c> (as a copy or a link). It has PgBouncer's options, so
/// that scripts and service files work with both programs.
/// </summary>
internal static class PgBouncerCommand
{
    internal const string Name = "pgbouncer";

    /// <summary>
    /// Returns true if the arguments are a PgBouncer command line. dcp's verbs work under any program name: dcp starts
    /// itself with them, and <c>check</c> and <c>top</c> are also useful after PgBouncer was replaced.
    /// </summary>
    internal static bool IsPgBouncerInvocation(string[] arguments) =>
        ProgramName.IsPgBouncer && !BeginsWithVerb(arguments);

    /// <summary>
    /// The arguments begin with a verb. A single argument that is an existing file is a configuration, even if it has a
    /// verb's name.
    /// </summary>
    internal static bool BeginsWithVerb(string[] arguments) =>
        arguments is [var first, .. var rest]
        && first.All(char.IsAsciiLetterLower)
        && DcpCommand.Create(ToolsProgram.CreatePlaceholders()).Subcommands.Any(verb => verb.Name == first)
        && (!File.Exists(first) || rest.Any(word => !word.StartsWith('-')));

    /// <summary>PgBouncer has one exit code for all errors.</summary>
    internal static int MapExitCode(int code) => code == ExitCode.Success ? code : 1;

    /// <summary>
    /// The arguments after a leading <c>pgbouncer</c> in a container's command; null if it does not begin with that
    /// word.
    /// </summary>
    internal static string[]? StripPgBouncerWord(string[] arguments, EnvironmentVariables variables) =>
        variables.IsInContainer && arguments is [var first, .. var rest] && Path.GetFileName(first) == Name
            ? rest
            : null;

    internal static RootCommand Create(EnvironmentVariables? variables = null)
    {
        Argument<FileInfo> file = new("config.ini") { Description = "Configuration file." };
        file.Validators.Add(argumentResult =>
        {
            // A word that looks like an option is an unknown one, unless there is a file with this name.
            if (argumentResult.Tokens is [var token] && token.Value.StartsWith('-') && !File.Exists(token.Value))
                argumentResult.AddError($"unrecognized option '{token.Value}'");
        });
        Option<bool> quiet = new("--quiet", "-q") { Description = "Do not log to stderr." };
        Option<bool> verbose = new("--verbose", "-v") { Description = "Log more detail.", Arity = ArgumentArity.Zero };
        Option<bool> reboot = new("--reboot", "-R") { Description = "Do an online restart." };
        Option<bool> daemon = new("--daemon", "-d") { Description = "Run in the background." };
        Option<string?> user = new("--user", "-u") { Description = "Run as this operating system user." };
        RootCommand root = new("dcp, a connection pooler for PostgreSQL and CockroachDB, with PgBouncer's options.")
        {
            file,
            quiet,
            verbose,
            reboot,
            daemon,
            user,
        };

        VersionAction.AddTo(root, PgBouncerVersion.Format(Product.Version), "-V");
        root.SetAction(
            (parsed, _) =>
                ServeCommand.RunAsync(
                    ConfigSource.Find(parsed.GetRequiredValue(file).FullName, variables ?? EnvironmentVariables.None)!,
                    parsed.GetValue(quiet),
                    parsed.GetValue(verbose),
                    shouldTakeOver: parsed.GetValue(reboot),
                    daemon: parsed.GetValue(daemon),
                    user: parsed.GetValue(user)
                )
        );
        return root;
    }
}
