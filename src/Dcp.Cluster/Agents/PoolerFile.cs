using System.Net;
using Dcp.Server.Config;

namespace Dcp.Cluster.Agents;

/// <summary>dcp's configuration as it is on this host now. The running dcp may have an older one.</summary>
internal sealed record PoolerFile
{
    internal required string Path { get; init; }

    /// <summary>Null if dcp would not start with the file, or if the file could not be checked.</summary>
    internal DcpConfig? Config { get; init; }

    /// <summary>The reason why there is no configuration.</summary>
    internal string? LoadError { get; init; }

    /// <summary>
    /// A problem that would not prevent a start but would leave dcp incomplete, such as a missing auth_file.
    /// </summary>
    internal string? Fault { get; init; }

    internal bool HasNoUsers => Config is { HasNoUsers: true, Frontends.Count: 0 };

    /// <summary>The port for clients of floating addresses; 0 if dcp would only listen on a Unix socket.</summary>
    internal int Port =>
        Config is { } config && config.Pooler.ListenAddr.Names.Any(IsNonLoopback) ? config.Pooler.ListenPort : 0;

    /// <param name="isForStart">Create the directory of dcp's socket, which is missing after each boot.</param>
    internal static PoolerFile Read(string path, bool isForStart)
    {
        var (config, problems) = isForStart
            ? LoadWithSocketDirectory(() => ConfigLoader.Load(path))
            : ConfigLoader.Load(path);
        return From(path, config, problems);
    }

    /// <summary>Accepts a missing socket directory, which a start would create, but does not create it.</summary>
    internal static PoolerFile ReadForTrial(string path)
    {
        var (config, problems) = ConfigLoader.Load(path);
        var missingText = $"unix_socket_dir: directory {config?.Pooler.UnixSocketDir} does not exist";
        return From(path, config, [.. problems.Where(problem => problem.Text != missingText)]);
    }

    private static PoolerFile From(string path, DcpConfig? config, IReadOnlyList<ConfigProblem> problems)
    {
        if (config is null)
            return new PoolerFile { Path = path, LoadError = JoinProblems(ProblemSeverity.Error) };
        return config.Pooler.UnixSocketDir.Length == 0
            ? new PoolerFile
            {
                Path = path,
                LoadError = $"{path}: unix_socket_dir is empty, so the agent cannot reach the admin console",
            }
            : new PoolerFile
            {
                Path = path,
                Config = config,
                Fault = JoinProblems(ProblemSeverity.ErrorIfStrict),
            };

        string? JoinProblems(ProblemSeverity severity) =>
            problems.Where(problem => problem.Severity == severity).ToList() is { Count: > 0 } found
                ? string.Join("; ", found)
                : null;
    }

    /// <summary>
    /// Loads a configuration as a start does: if the socket directory is missing, creates it and loads again.
    /// </summary>
    internal static (DcpConfig? Config, IReadOnlyList<ConfigProblem> Problems) LoadWithSocketDirectory(
        Func<(DcpConfig? Config, IReadOnlyList<ConfigProblem> Problems)> load
    )
    {
        var loaded = load();
        if (
            loaded.Config?.Pooler.UnixSocketDir is not { Length: > 0 } directory
            || directory.StartsWith('@')
            || Directory.Exists(directory)
        )
            return loaded;
        Directory.CreateDirectory(directory);
        return load();
    }

    private static bool IsNonLoopback(string name) =>
        name != "localhost" && !(IPAddress.TryParse(name, out var address) && IPAddress.IsLoopback(address));
}
