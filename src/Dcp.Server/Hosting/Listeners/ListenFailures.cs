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
    private readonly List<string> _messages = [];
    private SocketError _firstError;

    /// <summary>The problem list that shows the addresses while dcp retries them; null if dcp does not retry.</summary>
    internal Problems? Problems { private get; init; }

    /// <summary>dcp is running. An address in use may become free later.</summary>
    internal bool IsRunning { private get; init; }

    /// <summary>Addresses and names that may become available later.</summary>
    internal List<string> MissingAddresses { get; } = [];

    /// <summary>A name could not be resolved, so there may be more addresses.</summary>
    internal bool HasUnresolvedNames { get; private set; }

    /// <exception cref="SocketException">The address is required.</exception>
    internal void Add(EndPoint endPoint, SocketException exception, string ownerPrefix = "")
    {
        var text = $"{ownerPrefix}cannot listen on {endPoint}: {ListenAddresses.DescribeFailure(endPoint, exception)}";

        // Another process listens at the path of the Unix socket. So this is a second dcp, started by mistake.
        if (
            !IsRunning
            && exception.SocketErrorCode == SocketError.AddressAlreadyInUse
            && (isTakeover || endPoint is UnixDomainSocketEndPoint)
        )
            throw new SocketException((int)exception.SocketErrorCode, text);
        AddMissing(exception.SocketErrorCode, InheritedSockets.GetKey(endPoint), text);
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
        _ = Problems?.Add(ProblemKind.Listen, subject, text);
        Add(error, text, Problems is null ? "" : "; retrying every second");
    }

    /// <summary>Throws if any address has failed. Call this when no listener is open.</summary>
    /// <exception cref="SocketException">An address has failed.</exception>
    internal void ThrowIfAny()
    {
        if (_messages.Count > 0)
            throw new SocketException((int)_firstError, string.Join("; ", _messages));
    }
}
