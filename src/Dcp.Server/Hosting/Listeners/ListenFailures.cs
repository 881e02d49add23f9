using System.Net;
using System.Net.Sockets;
using Dcp.Server.Telemetry;

namespace Dcp.Server.Hosting;

/// <summary>
/// Addresses that are not available at the start. Each causes a warning, and the others are used, unless the address is
/// required.
/// </summary>
/// <param name="isStrict">Every address is required.</param>
/// <param name="isTakeover">Addresses in use by other processes are required, because otherwise the process to be taken
/// over continues.</param>
internal sealed class ListenFailures(bool isStrict, bool isTakeover, Action<string> warn)
{
    private const string PortAdvice =
        ". Another program, such as PgBouncer, is listening there. Stop it, or choose another listen_port (without a "
        + "file, DCP_LISTEN_PORT=7432). To share a port, both need so_reuseport = 1, the same operating system user "
        + "and their own unix_socket_dir";

    private readonly List<string> _messages = [];

    /// <summary>The TCP addresses in use at the start. <see cref="CompleteStart"/> decides about them.</summary>
    private readonly List<(IPEndPoint EndPoint, string Text)> _addressesInUse = [];
    private SocketError _firstError;

    /// <summary>The problem list that shows the addresses while dcp retries them; null if dcp does not retry.</summary>
    internal Problems? Problems { private get; init; }

    /// <summary>dcp is running. An address in use may become free later.</summary>
    internal bool IsRunning { private get; init; }

    /// <summary>Addresses and names that may become available later.</summary>
    internal List<string> MissingAddresses { get; } = [];

    /// <summary>For each address that a name has resolved to, all addresses of that name.</summary>
    internal Dictionary<string, string[]> AddressesOfName { get; init; } = [];

    /// <summary>A name could not be resolved, so there may be more addresses.</summary>
    internal bool HasUnresolvedNames { get; private set; }

    /// <summary>The problem of an address that dcp keeps trying to listen on.</summary>
    internal static Problem CreateProblem(string subject, string summary) =>
        new(ProblemKind.Listen, Severity.Critical, subject)
        {
            Summary = summary,
            Remedy = "Make the address available, or configure another one. dcp keeps trying.",
        };

    /// <exception cref="SocketException">The address is required.</exception>
    internal void Add(EndPoint endPoint, SocketException exception, string ownerPrefix = "")
    {
        var text = $"{ownerPrefix}cannot listen on {endPoint}: {ListenAddresses.DescribeFailure(endPoint, exception)}";

        var (error, subject) = (exception.SocketErrorCode, InheritedSockets.GetKey(endPoint));
        if (IsRunning || error != SocketError.AddressAlreadyInUse)
            AddMissing(error, subject, text);
        else if (isTakeover || isStrict)
            throw new SocketException((int)error, text);
        else if (endPoint is IPEndPoint address)
        {
            MissingAddresses.Add(subject);
            _addressesInUse.Add((address, text));
        }
        else
        {
            // Another process listens at the path of the Unix socket. So this is a second pooler, started by mistake.
            throw new SocketException((int)error, ownerPrefix.Length == 0 ? text + PortAdvice : text);
        }
    }

    /// <summary>
    /// Decides whether dcp may start with the addresses that it has. It must not wait for another pooler's port:
    /// clients would reach that pooler unnoticed, and dcp would take the port when it restarts.
    /// </summary>
    /// <exception cref="SocketException">No address is available, another process has the clients' port, or other
    /// processes have all TCP addresses.</exception>
    internal void CompleteStart(IReadOnlyList<EndPoint> openEndPoints, int listenPort)
    {
        IPEndPoint[] openAddresses = [.. openEndPoints.OfType<IPEndPoint>()];
        foreach (var (address, text) in _addressesInUse)
        {
            if (address.Port == listenPort && !openAddresses.Any(open => Overlap(open, address)))
                throw new SocketException((int)SocketError.AddressAlreadyInUse, text + PortAdvice);
            if (openAddresses.Length == 0)
                throw new SocketException((int)SocketError.AddressAlreadyInUse, text);
        }

        foreach (var (address, text) in _addressesInUse)
            AddMissing(SocketError.AddressAlreadyInUse, InheritedSockets.GetKey(address), text);
        if (openEndPoints.Count == 0 && _messages.Count > 0)
            throw new SocketException((int)_firstError, string.Join("; ", _messages));
    }

    /// <summary>The addresses overlap, so dcp's own listener is the cause, as with <c>*, 127.0.0.1</c>.</summary>
    private static bool Overlap(IPEndPoint left, IPEndPoint right) =>
        left.Port == right.Port
        && left.AddressFamily == right.AddressFamily
        && (left.Equals(right) || ListenAddresses.WildcardAddresses.Intersect([left.Address, right.Address]).Any());

    /// <summary>Records the addresses that one name has resolved to.</summary>
    internal void OnResolved(IEnumerable<IPAddress> addresses, int port)
    {
        string[] keys = [.. addresses.Select(address => InheritedSockets.GetKey(new IPEndPoint(address, port)))];
        foreach (var key in keys)
            AddressesOfName[key] = keys;
    }

    /// <summary>Adds a name that cannot be resolved.</summary>
    /// <exception cref="SocketException">The name is required.</exception>
    internal void AddUnresolvedName(SocketException exception, string name, string text)
    {
        HasUnresolvedNames = true;
        AddMissing(exception.SocketErrorCode, name, text);
    }

    /// <inheritdoc cref="Add(EndPoint, SocketException, string)"/>
    internal void Add(SocketError error, string text) => Add(error, text, "");

    private void Add(SocketError error, string text, string warningSuffix)
    {
        if (isStrict)
            throw new SocketException((int)error, text);
        if (_messages.Count == 0)
            _firstError = error;
        _messages.Add(text);
        warn(text + warningSuffix);
    }

    private void AddMissing(SocketError error, string subject, string text)
    {
        MissingAddresses.Add(subject);

        // Clients try each address of a name, so they fail only if the last one is missing too.
        var problem = CreateProblem(subject, text);
        var hasOtherAddress = AddressesOfName.GetValueOrDefault(subject)?.Except(MissingAddresses).Any() == true;
        _ = Problems?.Add(hasOtherAddress ? problem with { Severity = Severity.Warning } : problem);
        Add(error, text, Problems is null ? "" : "; retrying every second");
    }
}
