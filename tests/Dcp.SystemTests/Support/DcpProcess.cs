using Dcp.Workload.Database;

namespace Dcp.SystemTests.Support;

/// <summary>dcp itself, as users run it.</summary>
public static class DcpProcess
{
    /// <summary>Name and version of the program; a native build names its commit too.</summary>
    public const string VersionPattern = @"dcp \d+\.\d+\.\d+( \([0-9a-f]+(-changed)?\))?";

    /// <summary>
    /// As many event loops as on a machine with 12 cores, so that small machines also test their interaction. Tests may
    /// choose another number.
    /// </summary>
    private const string DefaultReactorCount = "3";

    /// <summary><c>dcp serve FILE</c>.</summary>
    /// <param name="port">Port to listen on; null for a free one.</param>
    /// <param name="openFiles">Limit of open files; null for that of the tests.</param>
    /// <exception cref="PoolerStartException">dcp did not accept the file.</exception>
    public static Task<PoolerProcess> StartAsync(PoolerConfig config, int? port = null, int? openFiles = null) =>
        StartWithCommandAsync(
            config,
            command =>
                openFiles is { } limit
                    ? ["/bin/sh", "-c", $"ulimit -n {limit} && exec \"$0\" \"$@\"", .. command]
                    : command,
            port
        );

    /// <summary><c>dcp serve FILE</c> with a heap limit, which stands for a container's memory limit.</summary>
    public static Task<PoolerProcess> StartWithHeapLimitAsync(PoolerConfig config, int megabytes) =>
        StartWithCommandAsync(config, command => ["env", $"DOTNET_GCHeapHardLimit={megabytes << 20:x}", .. command]);

    /// <summary><c>dcp supervise FILE</c>.</summary>
    public static Task<PoolerProcess> StartSupervisedAsync(PoolerConfig config) =>
        StartWithCommandAsync(config, command => command, null, "supervise");

    /// <summary><c>dcp serve -R FILE</c>, which takes <paramref name="oldPooler"/> over; done when it is up.</summary>
    /// <param name="config">Must have the old process's <c>unix_socket_dir</c>, outside the directories of both
    /// processes.</param>
    public static async Task<PoolerProcess> TakeOverAsync(PoolerConfig config, PoolerProcess oldPooler)
    {
        var successor = await StartWithCommandAsync(config, command => [.. command, "-R"], oldPooler.Port);
        await successor.WaitForLogAsync("process up");
        return successor;
    }

    /// <summary><c>dcp serve FILE</c>, with a command line that the caller can wrap or change.</summary>
    public static async Task<PoolerProcess> StartWithCommandAsync(
        PoolerConfig config,
        Func<string[], IEnumerable<string>> wrapCommand,
        int? port = null,
        string verb = "serve"
    )
    {
        config.Settings.TryAdd(PoolerConfig.ReactorsSetting, DefaultReactorCount);
        var binary = await DcpBinary.GetPathAsync();
        var isReachable = Accounts.CanReach(UnixAccount.ForDatabase(), binary);
        return await PoolerProcess.StartAsync(config, port, directory =>
            [
                .. TransportSplit.CommandPrefix,
                .. wrapCommand([
                    isReachable ? binary : DcpBinary.CopyTo(directory),
                    verb,
                    Path.Combine(directory, "pooler.ini"),
                ]),
            ]
        );
    }

    /// <summary>Runs any other verb to its end.</summary>
    public static async Task<ToolResult> RunAsync(
        IEnumerable<string> arguments,
        TimeSpan? timeout = null,
        string input = ""
    ) => await Tool.RunAsync(await DcpBinary.GetPathAsync(), arguments, timeout, input);
}
