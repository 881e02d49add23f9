using System.Net;
using System.Net.Sockets;
using Dcp.Server.Config;

namespace Dcp.Server.Hosting;

/// <summary>
/// Checks the host for problems that the file alone does not show: accounts that do not exist, and addresses that the
/// host does not have.
/// </summary>
internal static class StartChecks
{
    internal const string SocketOnlyText =
        "dcp listens on its Unix socket only; set listen_addr = 127.0.0.1 for TCP, "
        + "or an empty listen_addr if this is intended";

    /// <summary>
    /// Returns where to warn that dcp listens only on its Unix socket; null if it uses TCP, or if listen_addr is
    /// explicitly empty.
    /// </summary>
    internal static Position? FindSocketOnlyPosition(DcpConfig config) =>
        config.Pooler.ListenAddr.Names.Count > 0
        || config.SettingPositions.ContainsKey("listen_addr")
        || config.EntryListenAddresses.Count > 0
        || !config.Entries.Any()
            ? null
            : config.SettingPositions.GetValueOrDefault("listen_port", new Position(config.Pooler.ConfFile ?? "", 0));

    /// <summary>Only warnings, because the file may be for another host.</summary>
    internal static IEnumerable<ConfigProblem> Run(DcpConfig config, string file)
    {
        var settings = config.Pooler;
        if (FindSocketOnlyPosition(config) is { } position)
            yield return new ConfigProblem(ProblemSeverity.Warning, position.File, position.Line, SocketOnlyText);
        if (settings.User is { Length: > 0 } user && CatchError(() => SystemAccount.Find(user)) is { } userError)
            yield return Warning(userError);
        if (
            settings.UnixSocketGroup is { Length: > 0 } group
            && CatchError(() => SystemAccount.GetGroupId(group)) is { } groupError
        )
            yield return Warning(groupError);

        ConfigProblem Warning(string text) => new(ProblemSeverity.Warning, file, 0, text);
    }

    /// <summary>
    /// The addresses that cannot be used on this host, apart from ports that are in use at the moment.
    /// </summary>
    internal static async Task<IReadOnlyList<ConfigProblem>> CheckAddressesAsync(DcpConfig config)
    {
        List<ConfigProblem> problems = [];
        Position at = default;
        ListenFailures failures = new(isStrict: false, isTakeover: false, text =>
            problems.Add(new ConfigProblem(ProblemSeverity.ErrorIfStrict, at.File, at.Line, text))
        );
        foreach (var (position, _, resolveAsync) in ListenAddresses.GetSources(config))
        {
            at = position;
            foreach (var endPoint in await resolveAsync(failures))
                TryBind(endPoint);
        }

        return problems;

        void TryBind(EndPoint endPoint)
        {
            if (endPoint is not IPEndPoint { Address: var address })
                return;
            try
            {
                using Socket socket = new(address.AddressFamily, SocketType.Stream, ProtocolType.Tcp);
                socket.Bind(new IPEndPoint(address, 0));
            }
            catch (SocketException exception)
            {
                failures.Add(endPoint, exception);
            }
        }
    }

    private static string? CatchError(Action action)
    {
        try
        {
            action();
            return null;
        }
        catch (IOException exception)
        {
            return exception.Message;
        }
    }
}
