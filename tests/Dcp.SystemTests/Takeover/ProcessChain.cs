using Dcp.SystemTests.Support;

namespace Dcp.SystemTests.Takeover;

/// <summary>The processes that have served one port, each of which has taken over the one before it.</summary>
internal sealed class ProcessChain : IAsyncDisposable
{
    private readonly SharedTempDirectory _directory = new();
    private readonly List<PoolerProcess> _processes = [];

    internal ProcessChain() => Config.Settings["unix_socket_dir"] = _directory.Path;

    internal PoolerConfig Config { get; } = new();

    /// <summary>The names that the processes resolve; null for those of the machine.</summary>
    internal PrivateHosts? Hosts { get; set; }

    internal PoolerProcess First => _processes[0];

    internal PoolerProcess Current => _processes[^1];

    /// <summary>Starts the first process. It is the last release if DCP_TEST_RELEASED names that executable.</summary>
    internal async Task StartAsync()
    {
        var released = Environment.GetEnvironmentVariable("DCP_TEST_RELEASED");
        _processes.Add(
            await DcpProcess.StartWithCommandAsync(Config, command =>
                Wrap(File.Exists(released) ? [CopyReleased(released), .. command[1..]] : command)
            )
        );
    }

    /// <summary>Restarts online, and returns when new connections reach the new process.</summary>
    internal async Task RestartAsync()
    {
        _processes.Add(
            await DcpProcess.StartWithCommandAsync(Config, command => Wrap([.. command, "-R"]), Current.Port)
        );
        await Current.WaitForLogAsync("takeover: accepting clients");
    }

    /// <summary>Restarts online, and returns when the new process has all clients and servers.</summary>
    internal async Task RestartCompletelyAsync()
    {
        await RestartAsync();
        await Current.WaitForLogAsync("takeover is complete");
    }

    internal async Task RunAsync(string command) => (await Current.ConsoleAsync(command)).EnsureSuccess();

    public async ValueTask DisposeAsync()
    {
        foreach (var process in _processes)
            await process.DisposeAsync();
        Hosts?.Dispose();
        _directory.Dispose();
    }

    private string[] Wrap(string[] command) => Hosts?.Wrap(command) ?? command;

    /// <summary>The pooler's account may have no access to the checkout.</summary>
    private string CopyReleased(string binary)
    {
        DcpBinary.Copy(
            File.Exists($"{binary}.dll") ? Directory.GetFiles(Path.GetDirectoryName(binary)!) : [binary],
            _directory.Path
        );
        return _directory[Path.GetFileName(binary)];
    }
}
