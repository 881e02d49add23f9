using System.CommandLine;
using System.Diagnostics.CodeAnalysis;
using System.Globalization;
using Dcp.Terminal;
using Dcp.Workload;
using Dcp.Workload.Workloads;

namespace Dcp.Tools.Workload;

/// <summary>Defines and parses the options shared by subcommands of <c>dcp workload</c>.</summary>
internal static class WorkloadOptions
{
    private const double MaxSeconds = 30 * 24 * 3600;

    internal static Argument<string> CreateNameArgument()
    {
        Argument<string> name = new("workload")
        {
            Description = "Workload name; see 'dcp workload list'.",
            HelpName = "workload",
        };
        name.CompletionSources.Add(_ => WorkloadRegistry.All.Select(workload => workload.Name));
        return name;
    }

    internal static Option<string> CreateUriOption() =>
        new("--uri")
        {
            Description = "Connection URI: postgresql://user:password@host:port/database?sslmode=prefer",
            HelpName = "uri",
            Required = true,
        };

    /// <summary>Checks a URI, warns about the parameters that have no effect, and returns it unchanged.</summary>
    [return: NotNullIfNotNull(nameof(uri))]
    internal static string? CheckUri(string? uri, bool isConsole = false)
    {
        if (
            uri is not null
            && (isConsole ? PostgresUri.ParseConsole(uri) : PostgresUri.Parse(uri))
                is { IgnoredParameters: [_, ..] names } parsed
        )
            Console.Error.WriteLine(
                $"dcp: warning: {parsed.WithoutPassword}: ignored URI parameters: {string.Join(", ", names)}"
            );
        return uri;
    }

    /// <summary>Checks the URI of a database that the command changes, and says where that is.</summary>
    internal static string AnnounceTarget(string uri)
    {
        Console.Error.WriteLine($"dcp: writing to {PostgresUri.Parse(CheckUri(uri)).Destination}");
        return uri;
    }

    /// <exception cref="BadInputException">The value is not a valid time.</exception>
    internal static TimeSpan? ParseSeconds(string optionName, double? value) =>
        value switch
        {
            null => null,
            >= 0 and <= MaxSeconds => TimeSpan.FromSeconds(value.Value),
            _ => throw new BadInputException($"{optionName} must be 0 to {MaxSeconds} seconds, not {value}"),
        };

    /// <summary>Reads <c>--steps</c>: comma-separated numbers.</summary>
    /// <exception cref="BadInputException">The text is not such a list.</exception>
    internal static IReadOnlyList<int> ParseSteps(string? value) =>
        value is null
            ? []
            :
            [
                .. value
                    .Split(',')
                    .Select(text =>
                        int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var step)
                            ? step
                            : throw new BadInputException(
                                $"--steps: '{text}' is not a number; expected a list such as 64,128,256"
                            )
                    ),
            ];

    /// <summary>Creates the directory for results in advance.</summary>
    /// <exception cref="BadInputException">The directory cannot be created.</exception>
    internal static string? PrepareDirectory(string? value)
    {
        try
        {
            return value is null ? null : System.IO.Directory.CreateDirectory(value).FullName;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or ArgumentException)
        {
            throw new BadInputException($"cannot create directory '{value}': {e.Message}", e);
        }
    }

    /// <summary>Reads <c>--args</c>: a JSON object, or the name of a file with one.</summary>
    /// <exception cref="BadInputException">The value is neither of these.</exception>
    internal static IReadOnlyDictionary<string, string> ReadArguments(string? value)
    {
        if (value is null)
            return new Dictionary<string, string>();
        var text = value.Trim();
        if (text.StartsWith('{'))
            return WorkloadArguments.ReadJson(text);
        try
        {
            text = TextFile.Read(value);
        }
        catch (BadInputException e)
        {
            throw new BadInputException($"--args is neither a JSON object nor a readable file: {e.Message}", e);
        }

        try
        {
            return WorkloadArguments.ReadJson(text);
        }
        catch (BadInputException e)
        {
            throw new BadInputException($"{value}: {e.Message}", e);
        }
    }
}
