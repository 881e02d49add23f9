using System.CommandLine;
using System.Globalization;
using Dcp.Terminal;
using Dcp.Workload.Workloads;

namespace Dcp.Tools.Workload;

/// <summary>Defines and parses the options shared by subcommands of <c>dcp workload</c>.</summary>
internal static class WorkloadOptions
{
    private const double LongestSeconds = 30 * 24 * 3600;

    internal static Option<string> Uri() =>
        new("--uri")
        {
            Description = "Connection URI: postgresql://user:password@host:port/database?sslmode=prefer",
            HelpName = "uri",
            Required = true,
        };

    /// <exception cref="BadInputException">The value is not a valid time.</exception>
    internal static TimeSpan? Seconds(string option, double? given) =>
        given switch
        {
            null => null,
            >= 0 and <= LongestSeconds => TimeSpan.FromSeconds(given.Value),
            _ => throw new BadInputException($"{option} must be 0 to {LongestSeconds} seconds, not {given}"),
        };

    /// <summary>Reads <c>--steps</c>: comma-separated numbers.</summary>
    /// <exception cref="BadInputException">The text is not such a list.</exception>
    internal static IReadOnlyList<int> Steps(string? given) =>
        given is null
            ? []
            :
            [
                .. given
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
    internal static string? Directory(string? given)
    {
        try
        {
            return given is null ? null : System.IO.Directory.CreateDirectory(given).FullName;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or ArgumentException)
        {
            throw new BadInputException($"cannot create directory '{given}': {e.Message}", e);
        }
    }

    /// <summary>Reads <c>--args</c>: a JSON object, or the name of a file with one.</summary>
    /// <exception cref="BadInputException">The value is neither of these.</exception>
    internal static IReadOnlyDictionary<string, string> ReadArguments(string? given)
    {
        if (given is null)
            return new Dictionary<string, string>();
        var text = given.Trim();
        if (text.StartsWith('{'))
            return WorkloadArguments.ReadJson(text);
        try
        {
            text = TextFile.Read(given);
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
            throw new BadInputException($"{given}: {e.Message}", e);
        }
    }
}
