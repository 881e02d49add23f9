using Dcp.Server.Config;

namespace Dcp.Tests.Config.Sources;

/// <summary>Loads configurations from variables that are written as NAME=VALUE.</summary>
internal static class EnvironmentConfig
{
    internal static EnvironmentVariables CreateVariables(string root, params string[] lines) =>
        new(lines.Select(line => line.Split('=', 2)).Select(pair => KeyValuePair.Create(pair[0], pair[1])))
        {
            RootDirectory = root,
        };

    /// <summary>The configuration, and its problems without the notes.</summary>
    internal static (DcpConfig? Config, string[] Problems) Load(string? file, EnvironmentVariables variables)
    {
        var (config, problems) = ConfigLoader.Load(ConfigSource.Find(file, variables)!);
        return (
            config,
            [.. problems.Where(problem => problem.Severity != ProblemSeverity.Note).Select(problem => $"{problem}")]
        );
    }

    internal static DcpConfig LoadValid(string? file, EnvironmentVariables variables)
    {
        var (config, problems) = Load(file, variables);
        Assert.Empty(problems);
        return config!;
    }
}
