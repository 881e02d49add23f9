using System.Buffers;
using System.Net.Sockets;
using Dcp.Client;
using Dcp.Net;
using Dcp.Server.Config;
using Dcp.Server.Session;
using Dcp.Wire;

namespace Dcp.Server.Takeover;

/// <summary>
/// The console of the running dcp or PgBouncer, through its Unix socket, where the process's own user needs no
/// password.
/// </summary>
internal sealed class OldProcessConsole : IOldProcessConsole, IDisposable
{
    internal const string ApplicationName = "dcp takes over";
    private const string SupervisedName = $"{ApplicationName} for its supervisor";

    private readonly DescriptorChannel _channel;
    private readonly DescriptorStream _stream;
    private readonly SimpleQueryClient _client;
    private readonly SerialQueue _queries = new();

    private OldProcessConsole(DescriptorChannel channel, DescriptorStream stream, SimpleQueryClient client) =>
        (_channel, _stream, _client) = (channel, stream, client);

    /// <summary>A console client with this name is the new process. application_name_add_host may extend it.</summary>
    internal static bool IsOwnName(string applicationName) =>
        applicationName.StartsWith(ApplicationName, StringComparison.Ordinal);

    /// <summary>The client is a new process, and a supervisor has started it.</summary>
    internal static bool IsSupervised(ClientSession session) => session.Identity.HasApplicationPrefix(SupervisedName);

    /// <summary>Logs in; null if no process listens there.</summary>
    /// <exception cref="IOException">The console refuses the login, or is not available.</exception>
    internal static async Task<OldProcessConsole?> OpenAsync(PoolerSettings settings, bool isSupervised = false)
    {
        if (settings.UnixSocketDir.Length == 0)
            throw new IOException(
                "cannot take over: unix_socket_dir is empty, and an online restart requires the Unix socket"
            );
        var path = Target.GetSocketPath(settings.UnixSocketDir, settings.ListenPort);
        var endPoint = SimpleQuerySettings.CreateUnixEndPoint(path);
        Socket socket = new(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
        try
        {
            socket.Connect(endPoint);
        }
        catch (SocketException exception)
            when (exception.SocketErrorCode is SocketError.ConnectionRefused or SocketError.AddressNotAvailable)
        {
            socket.Dispose();
            return null;
        }
        catch (SocketException exception)
        {
            socket.Dispose();
            throw new IOException($"cannot take over: {path}: {exception.Message}");
        }

        var channel = DescriptorChannel.FromSocket(socket);
        var peerUserId = channel.PeerUserId;
        if (!IsTrusted(peerUserId, ProcessOwner.UserId))
        {
            channel.Dispose();
            throw new IOException(
                $"cannot take over: the process listening on {path} belongs to another system user ({peerUserId})"
            );
        }

        channel.SetTimeouts(TransferLink.ResponseTimeout, TransferLink.ResponseTimeout);
        DescriptorStream stream = new(channel);
        SimpleQuerySettings loginSettings = new(
            endPoint,
            DcpConfig.ConsoleDatabase,
            DcpConfig.ConsoleDatabase,
            Password: null,
            isSupervised ? SupervisedName : ApplicationName
        );
        try
        {
            var client = await SimpleQueryClient.LogInAsync(stream, loginSettings, CancellationToken.None);
            return new OldProcessConsole(channel, stream, client);
        }
        catch (IOException exception) when (IsTimeout(exception))
        {
            throw new IOException(
                $"cannot take over: the process listening on {path} did not respond within "
                    + $"{TransferLink.ResponseTimeout.TotalSeconds} s; kill it, and start dcp without -R"
            );
        }
        catch (Exception exception) when (exception is IOException or ServerErrorException)
        {
            throw new IOException(
                $"the running process rejected the login: {exception.Message}; run dcp as the same system user"
            );
        }
    }

    /// <summary>
    /// Checks the user of the other process. A user with write access to the socket's directory could listen there, and
    /// hand over clients with any name. Root is trusted, because it controls this process anyway and may open sockets
    /// for other users.
    /// </summary>
    internal static bool IsTrusted(uint? peerUserId, uint ownUserId) => peerUserId == ownUserId || peerUserId == 0;

    /// <summary>
    /// Asks for the takeover. The response comes through the link, and the console cannot be used afterwards.
    /// </summary>
    /// <exception cref="SocketException">The process has ended.</exception>
    internal TransferLink BeginTakeover()
    {
        _client.Detach();
        TransferLink link = new(_channel);
        ArrayBufferWriter<byte> command = new();
        FrontendMessages.WriteQuery(command, "TAKEOVER");
        link.SendRaw(command.WrittenSpan);
        return link;
    }

    public async Task<List<Dictionary<string, string>>> RunAsync(string command)
    {
        try
        {
            return (await QueryAsync(command)).RowsByColumn();
        }
        catch (ServerErrorException exception)
        {
            throw new IOException($"the running process rejected {command}: {exception.Message}");
        }
    }

    public async Task<bool> TryRunAsync(string command) => await TryQueryAsync(command) is not null;

    /// <summary>Runs a command. Null if the process refuses it.</summary>
    /// <exception cref="IOException">The process has closed the connection.</exception>
    internal async Task<SimpleQueryResult?> TryQueryAsync(string command)
    {
        try
        {
            return await QueryAsync(command);
        }
        catch (ServerErrorException)
        {
            return null;
        }
    }

    private async Task<SimpleQueryResult> QueryAsync(string command)
    {
        SimpleQueryResult? result = null;
        await _queries.RunAsync(async () => result = await _client.QueryAsync(command, CancellationToken.None));
        return result!;
    }

    /// <summary>Runs <c>SHOW FDS</c>. Each row has a socket, which belongs to the caller.</summary>
    /// <exception cref="IOException">As <see cref="RunAsync"/>, or a socket is missing.</exception>
    internal async Task<IEnumerable<(Dictionary<string, string> Row, int Descriptor)>> ReceiveSocketsAsync()
    {
        var rows = await RunAsync("SHOW FDS");
        var descriptors = _stream.TakeDescriptors();
        if (descriptors.Length == rows.Count)
            return rows.Zip(descriptors);
        foreach (var descriptor in descriptors)
            DescriptorChannel.Close(descriptor);
        throw new IOException($"the running process sent {descriptors.Length} sockets for {rows.Count} rows");
    }

    /// <summary>Shuts the process down, and returns when it has ended.</summary>
    internal async Task ShutDownAsync()
    {
        try
        {
            await _client.QueryAsync("SHUTDOWN", CancellationToken.None);
            await _stream.CopyToAsync(Stream.Null);
        }
        catch (IOException)
        {
            // The end of the connection is the response.
        }
    }

    /// <summary>Limits the wait for each response.</summary>
    internal void SetTimeout(TimeSpan timeout) => _channel.SetTimeouts(timeout, TransferLink.ResponseTimeout);

    internal static bool IsTimeout(IOException exception) =>
        exception.GetBaseException() is SocketException { SocketErrorCode: SocketError.TimedOut };

    public void Dispose() => _client.Dispose();
}
