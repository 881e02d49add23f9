using System.Net.Sockets;
using Dcp.Server.Config;
using Dcp.Terminal;

namespace Dcp.Cli.Admin;

/// <summary>The address of a running dcp on this host, according to its configuration.</summary>
internal sealed record LocalPooler(ConfigSource Source, PoolerSettings Settings)
{
    internal string SocketPath => Target.GetSocketPath(Settings.UnixSocketDir, Settings.ListenPort);

    /// <summary>Errors are only warnings here, because dcp keeps running with the file's last valid version.</summary>
    /// <exception cref="InvalidDataException">The errors leave the address unknown.</exception>
    internal static LocalPooler Load(ConfigSource source, TextWriter warningWriter)
    {
        var (settings, problems) = ConfigLoader.LoadSettings(source);
        ConfigProblem[] errors = [.. problems.Where(problem => problem.Severity == ProblemSeverity.Error)];
        if (settings is null)
            throw new InvalidDataException(string.Join<ConfigProblem>("\ndcp: ", errors));
        foreach (var error in errors)
            warningWriter.WriteLine(
                ResultFormatter.Sanitize($"dcp: {error with { Severity = ProblemSeverity.Warning }}")
            );
        return new LocalPooler(source, settings);
    }

    /// <summary>Uses TCP if the Unix socket is missing, as in a read-only container.</summary>
    internal LocalPooler WithoutMissingSocket() =>
        Settings.ListenAddr.Names.Count > 0 && !Path.Exists(SocketPath)
            ? this with
            {
                Settings = Settings with { UnixSocketDir = "" },
            }
            : this;

    internal LibpqSettings GetConsole(string? user)
    {
        var host =
            Settings.UnixSocketDir.Length > 0
                ? FindSocketDirectory(Settings, Source.Name)
                : ChooseLocalAddress(Settings.ListenAddr.Names);

        // libpq's variables are meant for the database, not for the local dcp.
        return LibpqSettings.ForConsole(
            [new("host", host), new("port", $"{Settings.ListenPort}"), new("user", user ?? DcpConfig.ConsoleDatabase)],
            getVariable: _ => null
        );
    }

    /// <summary>A killed process leaves its socket's file behind.</summary>
    internal bool IsListening()
    {
        using Socket socket = new(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified) { Blocking = false };
        try
        {
            socket.Connect(new UnixDomainSocketEndPoint(SocketPath));
            return true;
        }
        catch (SocketException e)
        {
            return e.SocketErrorCode is not (SocketError.ConnectionRefused or SocketError.AddressNotAvailable);
        }
    }

    /// <summary>
    /// Resolves a relative unix_socket_dir. It is relative to dcp's working directory, which is unknown here, so this
    /// tries the current directory and then the configuration file's.
    /// </summary>
    private static string FindSocketDirectory(PoolerSettings pooler, string file)
    {
        var configuredDirectory = pooler.UnixSocketDir;
        if (configuredDirectory[0] is '/' or '@')
            return configuredDirectory;
        var inWorkingDirectory = Path.GetFullPath(configuredDirectory);
        var nextToConfig = Path.Combine(Path.GetDirectoryName(Path.GetFullPath(file))!, configuredDirectory);
        return !Path.Exists(GetSocketPath(inWorkingDirectory)) && Path.Exists(GetSocketPath(nextToConfig))
            ? nextToConfig
            : inWorkingDirectory;

        string GetSocketPath(string directory) => Target.GetSocketPath(directory, pooler.ListenPort);
    }

    private static string ChooseLocalAddress(IReadOnlyList<string> listenAddresses) =>
        listenAddresses switch
        {
            [] => throw new BadInputException(
                "cannot reach the console: the configuration sets neither unix_socket_dir nor listen_addr"
            ),
            ["*" or "0.0.0.0", ..] => "127.0.0.1",
            ["::", ..] => "::1",
            [var first, ..] => first,
        };
}
