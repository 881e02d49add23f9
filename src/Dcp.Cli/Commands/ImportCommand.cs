using System.CommandLine;
using Dcp.Server.Config.HaproxyImport;

namespace Dcp.Cli.Commands;

/// <summary>
/// <c>dcp import FILE [FILE]</c>: translates an haproxy.cfg, or merges it with a pgbouncer.ini. The result goes to
/// stdout or to a file, and untranslated parts to stderr, one line each. Exit code 0 with a result, otherwise 1.
/// </summary>
internal static class ImportCommand
{
    internal static Command Create()
    {
        Argument<string[]> files = new("FILE")
        {
            Description = "An haproxy.cfg, and optionally the pgbouncer.ini of a PgBouncer used with it.",
            Arity = new ArgumentArity(1, 2),
        };
        Option<FileInfo?> outputOption = new("--output", "-o")
        {
            Description = "Output file [default: stdout]. An existing file is never overwritten.",
            HelpName = "FILE",
        };
        Command command = new("import", "Convert an haproxy.cfg. Lists what was not imported.") { files, outputOption };
        command.SetAction(
            (parsed, _) =>
                RunAsync(
                    parsed.GetRequiredValue(files),
                    parsed.GetValue(outputOption),
                    parsed.InvocationConfiguration.Output,
                    parsed.InvocationConfiguration.Error
                )
        );
        return command;
    }

    private static async Task<int> RunAsync(string[] files, FileInfo? outputFile, TextWriter output, TextWriter error)
    {
        var (text, problems) = files switch
        {
            [var file] => HaproxyImporter.Translate(file),
            [var first, var second] when HaproxyImporter.IsHaproxyFile(first) => MergedImport.Translate(second, first),
            _ => MergedImport.Translate(files[0], files[1]),
        };
        foreach (var problem in problems)
            await error.WriteLineAsync(problem.ToString());
        if (text is null)
            return ExitCode.BadInput;
        if (outputFile is null)
        {
            await output.WriteAsync(text);
            return ExitCode.Success;
        }

        if (outputFile.Exists)
        {
            await error.WriteLineAsync($"dcp: {outputFile.FullName} already exists and was not overwritten");
            return ExitCode.BadInput;
        }

        ResultFileWriter fileWriter = new();
        fileWriter.TryWrite(outputFile.FullName, name => File.WriteAllText(name, text));
        if (!fileWriter.HasFailed)
            return ExitCode.Success;
        await error.WriteLineAsync($"dcp: {string.Join("; ", fileWriter.Failures)}");
        return ExitCode.ExternalFailure;
    }
}
