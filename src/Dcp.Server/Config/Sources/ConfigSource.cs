namespace Dcp.Server.Config;

/// <summary>The origin of a configuration: a file, the environment, or both. A reload reads it again.</summary>
/// <param name="File">Null if the environment has the whole configuration.</param>
/// <param name="Variables">Null if the file is read alone.</param>
internal sealed record ConfigSource(string? File, EnvironmentVariables? Variables = null)
{
    /// <summary>The name used in messages when there is no file.</summary>
    internal const string EnvironmentName = "environment";

    internal string Name => File ?? EnvironmentName;

    /// <summary>
    /// The configuration will log in to the databases, but never serve clients. A URL's user then needs no password.
    /// </summary>
    internal bool IsForLoginCheck { get; init; }

    /// <summary>Chooses the source. Null if there is no file, and no variable names a database.</summary>
    /// <param name="file">The file on the command line; null for none.</param>
    internal static ConfigSource? Find(string? file, EnvironmentVariables variables)
    {
        if (file is null && variables.HasAny(EnvironmentVariables.UrlArgumentsVariable))
            return new(null, variables);
        if (variables.IsInContainer)
            return new(ImageFiles.ChooseConfigFile(file, variables), variables);
        if (file is not null)
            return new(file, variables.OverridesFiles ? variables : null);
        return DcpVariables.SpecifiesDatabase(variables) || variables.HasAny(DcpVariables.CommonUrlVariable)
            ? new(null, variables)
            : null;
    }
}
