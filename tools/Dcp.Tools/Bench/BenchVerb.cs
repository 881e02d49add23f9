using System.CommandLine;
using System.Globalization;
using System.Text.Json.Serialization.Metadata;
using Dcp.Bench;
using Dcp.Cli;
using Dcp.Cli.Commands;
using Spectre.Console;

namespace Dcp.Tools.Bench;

/// <summary>
/// A verb of <c>dcp bench</c>. Each option is declared once, with the property that it sets. All verbs print a report,
/// and write it to a file with <c>--json</c>.
/// </summary>
internal sealed class BenchVerb<TOptions>(string name, string description) : OptionSet<TOptions>
    where TOptions : new()
{
    /// <summary>A number of 1 or more.</summary>
    /// <param name="value">The default; null for none.</param>
    internal void Number(string name, int? value, string description, Func<TOptions, int, TOptions> set)
    {
        Option<int?> option = new(name) { Description = description };
        if (value is null)
            option.HelpName = "N";
        else
            option.DefaultValueFactory = _ => value;
        option.Validators.Add(result =>
        {
            if (result.GetValueOrDefault<int?>() < 1)
                result.AddError($"{name} takes a number of 1 or more");
        });
        Add(option, (options, given) => set(options, given!.Value));
    }

    /// <summary>Numbers of 1 or more, with commas between them.</summary>
    internal void Numbers(string name, int[] value, string description, Func<TOptions, int[], TOptions> set) =>
        AddList(
            new Option<int[]>(name) { Description = description, HelpName = "N,N" },
            value,
            "numbers of 1 or more",
            word =>
                int.TryParse(word, NumberStyles.None, CultureInfo.InvariantCulture, out var number) && number > 0
                    ? [number]
                    : [],
            set
        );

    /// <summary>One of some words, of which the first is the default.</summary>
    internal void Word(string name, string[] choices, string description, Func<TOptions, string, TOptions> set)
    {
        Option<string> option = new(name) { Description = description, DefaultValueFactory = _ => choices[0] };
        option.AcceptOnlyFromAmong(choices);
        Add(option, set);
    }

    /// <summary>Several of some words, with commas between them.</summary>
    internal void Words(
        string name,
        string[] value,
        string[] choices,
        string description,
        Func<TOptions, string[], TOptions> set
    )
    {
        var all = string.Join(", ", choices);
        Option<string[]> option = new(name) { Description = $"{description}: any of {all}", HelpName = "X,X" };
        AddList(option, value, all, word => choices.Contains(word) ? [word] : [], set);
    }

    /// <summary>Makes the command, which measures, and prints the report.</summary>
    /// <param name="measureAsync">Gives null if there is nothing to report.</param>
    /// <param name="show">Prints a report, and returns the exit code.</param>
    internal Command Create<TReport>(
        Func<TOptions, BenchRun, Task<TReport?>> measureAsync,
        JsonTypeInfo<TReport> json,
        Func<TReport, int> show
    )
        where TReport : class
    {
        Command command = new(name, description);
        AddTo(command);
        ReportFileOption file = new();
        command.Options.Add(file);
        return command.Runs(
            async (parsed, interruption) =>
            {
                // A pipe has no width, and a table that is cut at 80 columns is useless.
                if (Console.IsOutputRedirected)
                    AnsiConsole.Console.Profile.Width = 200;
                BenchRun run = new(TimeProvider.System, Console.Error.WriteLine, interruption.Token);
                if (await measureAsync(Read(parsed, new TOptions()), run) is not { } report)
                    return ExitCode.Done;
                var code = show(report);
                await file.WriteAsync(parsed, report, json);
                return code;
            }
        );
    }

    /// <param name="takes">Allowed words, for the error message.</param>
    /// <param name="parse">Gives nothing for a word that is not allowed.</param>
    private void AddList<T>(
        Option<T[]> option,
        T[] value,
        string takes,
        Func<string, T[]> parse,
        Func<TOptions, T[], TOptions> set
    )
    {
        option.Description += $" (default {string.Join(',', value)}).";
        option.CustomParser = result =>
        {
            List<T> values = [];
            var words = result.Tokens.SelectMany(token => token.Value.Split(',', StringSplitOptions.TrimEntries));
            foreach (var word in words.Where(word => word.Length > 0).Distinct())
            {
                var parsed = parse(word);
                if (parsed.Length == 0)
                    result.AddError($"{option.Name} takes {takes}, not '{word}'");
                values.AddRange(parsed);
            }

            return [.. values];
        };

        // The value of a missing option is an empty array.
        Add(option, (options, given) => set(options, given is [_, ..] ? given : value));
    }
}
