using System.CommandLine;
using System.Globalization;
using System.Text.Json.Serialization.Metadata;
using Dcp.Bench;
using Dcp.Cli;
using Dcp.Cli.Commands;
using Spectre.Console;

namespace Dcp.Tools.Bench;

/// <summary>
/// A subcommand of <c>dcp bench</c>. Each option is declared once, with the property that it sets. Every subcommand
/// prints a report, and <c>--json</c> also writes it to a file.
/// </summary>
internal sealed class BenchCommandBuilder<TOptions>(string name, string description) : OptionSet<TOptions>
    where TOptions : new()
{
    /// <summary>Adds an option that takes a positive integer.</summary>
    /// <param name="defaultValue">The default; null for none.</param>
    internal void AddNumber(string name, int? defaultValue, string description, Func<TOptions, int, TOptions> apply)
    {
        Option<int?> option = new(name) { Description = description };
        if (defaultValue is null)
            option.HelpName = "N";
        else
            option.DefaultValueFactory = _ => defaultValue;
        option.Validators.Add(result =>
        {
            if (result.GetValueOrDefault<int?>() < 1)
                result.AddError($"{name} must be at least 1");
        });
        Add(option, (options, parsedValue) => apply(options, parsedValue!.Value));
    }

    /// <summary>Adds an option that takes comma-separated positive integers.</summary>
    internal void AddNumbers(
        string name,
        int[] defaultValue,
        string description,
        Func<TOptions, int[], TOptions> apply
    ) =>
        AddList(
            new Option<int[]>(name) { Description = description, HelpName = "N,N" },
            defaultValue,
            "positive integers",
            word =>
                int.TryParse(word, NumberStyles.None, CultureInfo.InvariantCulture, out var number) && number > 0
                    ? [number]
                    : [],
            apply
        );

    /// <summary>Adds an option that takes one of the choices. The first is the default.</summary>
    internal void AddChoice(string name, string[] choices, string description, Func<TOptions, string, TOptions> apply)
    {
        Option<string> option = new(name) { Description = description, DefaultValueFactory = _ => choices[0] };
        option.AcceptOnlyFromAmong(choices);
        Add(option, apply);
    }

    /// <summary>Adds an option that takes a comma-separated list of choices.</summary>
    internal void AddChoices(
        string name,
        string[] defaultValue,
        string[] choices,
        string description,
        Func<TOptions, string[], TOptions> apply
    )
    {
        var choicesText = string.Join(", ", choices);
        Option<string[]> option = new(name) { Description = $"{description}: any of {choicesText}", HelpName = "X,X" };
        AddList(option, defaultValue, choicesText, word => choices.Contains(word) ? [word] : [], apply);
    }

    /// <summary>Creates the command, which runs the benchmark and prints its report.</summary>
    /// <param name="measureAsync">Returns null if there is nothing to report.</param>
    /// <param name="print">Prints the report and returns the exit code.</param>
    internal Command Create<TReport>(
        Func<TOptions, BenchRun, Task<TReport?>> measureAsync,
        JsonTypeInfo<TReport> typeInfo,
        Func<TReport, int> print
    )
        where TReport : class
    {
        Command command = new(name, description);
        AddTo(command);
        ReportFileOption fileOption = new();
        command.Options.Add(fileOption);
        return command.WithAction(
            async (parsed, interruption) =>
            {
                // A pipe has no width, and a table that is cut at 80 columns is useless.
                if (Console.IsOutputRedirected)
                    AnsiConsole.Console.Profile.Width = 200;
                BenchRun run = new(TimeProvider.System, Console.Error.WriteLine, interruption.Token);
                if (await measureAsync(Read(parsed, new TOptions()), run) is not { } report)
                    return ExitCode.Success;
                var exitCode = print(report);
                await fileOption.WriteAsync(parsed, report, typeInfo);
                return exitCode;
            }
        );
    }

    /// <param name="allowedValues">The allowed values, for the error message.</param>
    /// <param name="parse">Returns an empty array for an invalid value.</param>
    private void AddList<T>(
        Option<T[]> option,
        T[] defaultValue,
        string allowedValues,
        Func<string, T[]> parse,
        Func<TOptions, T[], TOptions> apply
    )
    {
        option.Description += $" (default {string.Join(',', defaultValue)}).";
        option.CustomParser = result =>
        {
            List<T> values = [];
            var words = result.Tokens.SelectMany(token => token.Value.Split(',', StringSplitOptions.TrimEntries));
            foreach (var word in words.Where(word => word.Length > 0).Distinct())
            {
                var wordValues = parse(word);
                if (wordValues.Length == 0)
                    result.AddError($"{option.Name} accepts {allowedValues}, not '{word}'");
                values.AddRange(wordValues);
            }

            return [.. values];
        };

        // The value of a missing option is an empty array.
        Add(option, (options, parsedValue) => apply(options, parsedValue is [_, ..] ? parsedValue : defaultValue));
    }
}
