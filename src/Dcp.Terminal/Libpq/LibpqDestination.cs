namespace Dcp.Terminal;

/// <summary>
/// Checks that psql would take a URI to the same database. The commands do not read libpq's variables for the
/// destination, and must not write to another place than the user has just looked at.
/// </summary>
internal static class LibpqDestination
{
    private static readonly (string Parameter, string Variable)[] s_parts =
    [
        ("host", "PGHOST"),
        ("port", "PGPORT"),
        ("dbname", "PGDATABASE"),
    ];

    /// <exception cref="BadInputException">A variable would fill a missing part of the URI differently.</exception>
    public static void Check(LibpqSettings settings, Func<string, string?> getVariable)
    {
        var (host, port) = settings.Hosts[0];
        if (settings["hostaddr"] is null && getVariable("PGHOSTADDR") is { Length: > 0 } address && address != host)
            throw CreateError("hostaddr", "PGHOSTADDR", host);
        foreach (var ((parameter, variable), fallback) in s_parts.Zip([host, $"{port}", settings.Database]))
        {
            if (settings[parameter] is not null || (parameter == "host" && settings["hostaddr"] is not null))
                continue;
            if (getVariable("PGSERVICE") is { Length: > 0 })
                throw CreateError(parameter, "PGSERVICE", fallback);
            if (getVariable(variable) is { Length: > 0 } value && value != fallback)
                throw CreateError(parameter, variable, fallback);
        }
    }

    private static BadInputException CreateError(string parameter, string variable, string fallback) =>
        new(
            $"the URI has no {parameter}, so psql would use {variable}, but this command would use '{fallback}'; "
                + $"add the {parameter} to the URI, or unset {variable}"
        );
}
