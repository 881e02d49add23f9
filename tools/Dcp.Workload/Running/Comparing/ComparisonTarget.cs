using Dcp.Terminal;
using Dcp.Workload.Results;

namespace Dcp.Workload.Running.Comparing;

/// <summary>A database or pooler that takes part in a comparison.</summary>
/// <param name="IsControl">This is the control, which repeats the first target to measure run-to-run noise.</param>
/// <param name="ConsoleUri">The pooler's admin console, polled for client wait times; null for none.</param>
internal sealed record ComparisonTarget(string Name, string Uri, string? ConsoleUri = null, bool IsControl = false)
{
    /// <summary>
    /// Parses <c>name=uri,name=uri</c>. A comma that is not followed by <c>name=postgresql://</c> is part of the
    /// preceding URI.
    /// </summary>
    /// <param name="optionName">The option's name, for error messages.</param>
    /// <exception cref="BadInputException">The syntax is invalid, or a name occurs twice.</exception>
    public static IReadOnlyList<(string Name, string Uri)> ParseNamedUris(string optionName, IEnumerable<string> values)
    {
        List<(string Name, string Uri)> pairs = [];
        foreach (var piece in values.SelectMany(text => text.Split(',')))
        {
            var separator = piece.IndexOf('=', StringComparison.Ordinal);
            var startsTarget =
                separator > 0
                && (
                    piece.AsSpan(separator + 1).StartsWith("postgresql://")
                    || piece.AsSpan(separator + 1).StartsWith("postgres://")
                );
            if (startsTarget)
                pairs.Add((piece[..separator], piece[(separator + 1)..]));
            else if (pairs.Count > 0)
                pairs[^1] = pairs[^1] with { Uri = $"{pairs[^1].Uri},{piece}" };
            else
                throw new BadInputException(
                    $"{optionName}: expected a comma-separated list of NAME=URI, "
                        + "such as direct=postgresql://app@127.0.0.1:5432/app"
                );
        }

        foreach (var (name, _) in pairs)
        {
            if (!RunResultFile.IsValidName(name))
                throw new BadInputException(
                    $"{optionName}: invalid target name '{name}'; use letters, digits, '.', '_' and '-'"
                );
            if (pairs.Count(p => p.Name == name) > 1)
                throw new BadInputException($"{optionName}: '{name}' is given twice");
        }

        return pairs;
    }

    /// <summary>Matches targets with their consoles.</summary>
    /// <exception cref="BadInputException">A console belongs to an unknown target.</exception>
    public static IReadOnlyList<ComparisonTarget> CreateAll(
        IReadOnlyList<(string Name, string Uri)> targets,
        IReadOnlyList<(string Name, string Uri)> consoles
    )
    {
        foreach (var (name, _) in consoles)
        {
            if (targets.All(t => t.Name != name))
                throw new BadInputException(
                    $"console: '{name}' is not one of the targets: {string.Join(", ", targets.Select(t => t.Name))}"
                );
        }

        return
        [
            .. targets.Select(t => new ComparisonTarget(
                t.Name,
                t.Uri,
                consoles.FirstOrDefault(c => c.Name == t.Name).Uri
            )),
        ];
    }
}
