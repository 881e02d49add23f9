using System.Buffers;
using System.Buffers.Binary;
using System.Net;
using System.Net.Sockets;

namespace Dcp.SystemTests.Cockroach.Fake;

/// <summary>
/// One connection to a node, passed on to PostgreSQL message by message. It knows when it is idle, so that a drain can
/// close it as CockroachDB would: nothing that arrives after that is carried out.
/// </summary>
internal sealed class FakeSession(FakeNode node, Socket client) : IDisposable
{
    private const int SslRequestCode = 80877103;
    private const int GssRequestCode = 80877104;
    private const int CancelRequestCode = 80877102;

    private readonly CancellationTokenSource _migrationCancellation = new();
    private Socket _serverSocket = new(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp)
    {
        NoDelay = true,
    };
    private readonly FakeFrameReader _clientReader = new(client);
    private readonly FakeStatementRewriter _rewriter = new(node);
    private readonly FakeTransactions _transactions = new(node.Cluster.Version, node.Cluster.Options.FollowerReadAge);
    private readonly FakeStalePlans _stalePlans = new();
    private readonly SemaphoreSlim _clientWriteLock = new(1, 1);
    private readonly Lock _lock = new();
    private readonly TaskCompletionSource _closedSignal = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private TaskCompletionSource? _responseSignal;
    private int _pendingResponses;
    private char _transactionStatus = 'I';
    private bool _isClosing;
    private bool _isLoggedIn;

    /// <summary>The cancel key of the PostgreSQL session behind this one.</summary>
    internal byte[] ServerCancelKey { get; private set; } = [];

    internal ulong CancelKey { get; private set; }

    internal bool IsLoggedIn => Volatile.Read(ref _isLoggedIn);

    internal bool IsInTransaction => _transactionStatus != 'I';

    internal bool HasPendingRequest => Volatile.Read(ref _pendingResponses) > 0;

    internal async Task RunAsync()
    {
        try
        {
            if (!await LogInAsync())
                return;
            var serverRelayTask = RelayFromServerAsync();
            await Task.WhenAny(RelayFromClientAsync(), serverRelayTask);
            if (_rewriter.ExportedSessionName is { } name)
            {
                await _migrationCancellation.CancelAsync();
                await serverRelayTask.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                node.Cluster.ExportSession(name, _serverSocket);
            }
        }
        catch (Exception e) when (e is SocketException or ObjectDisposedException)
        {
            // One side has disconnected. Dispose closes the other.
        }
        finally
        {
            Dispose();
        }
    }

    /// <summary>Closes an idle session with CockroachDB's shutdown error. Returns false if it is in use.</summary>
    internal async Task<bool> CloseIfIdleAsync()
    {
        lock (_lock)
        {
            if (_pendingResponses > 0 || _transactionStatus != 'I')
                return false;
            if (_isClosing)
                return true;
            _isClosing = true;
        }

        try
        {
            await RejectAsync("57P01", "server is shutting down", "ERROR");
        }
        catch (Exception e) when (e is SocketException or ObjectDisposedException)
        {
            // The client has left in the same moment.
        }
        finally
        {
            _closedSignal.TrySetResult();
        }

        return true;
    }

    /// <summary>Resets the connection, as if the process were killed. Returns true if the session was in use.</summary>
    internal bool Abort()
    {
        bool wasInUse;
        lock (_lock)
        {
            wasInUse = IsLoggedIn && (_pendingResponses > 0 || _transactionStatus != 'I');
            _isClosing = true;
        }

        try
        {
            client.LingerState = new LingerOption(true, 0);
        }
        catch (Exception e) when (e is SocketException or ObjectDisposedException)
        {
            // It has ended already.
            wasInUse = false;
        }

        Dispose();
        return wasInUse;
    }

    public void Dispose()
    {
        _closedSignal.TrySetResult();
        client.Dispose();
        if (_rewriter.ExportedSessionName is null)
            _serverSocket.Dispose();
    }

    /// <summary>Handles the startup packet. Returns false if the connection has ended.</summary>
    private async Task<bool> LogInAsync()
    {
        while (true)
        {
            if (await _clientReader.ReadStartupAsync() is not { } packet)
                return false;
            switch (BinaryPrimitives.ReadInt32BigEndian(packet))
            {
                case GssRequestCode:
                    return await RejectAsync("08P01", "GSS encryption is not yet supported", "ERROR");
                case SslRequestCode:
                    await client.SendAsync("N"u8.ToArray(), SocketFlags.None);
                    continue;
                case CancelRequestCode:
                    // CockroachDB closes the connection first and passes the request on then.
                    client.Dispose();
                    await node.Cluster.CancelAsync(node, BinaryPrimitives.ReadUInt64BigEndian(packet.AsSpan(4)));
                    return false;
            }

            if (node.Phase >= FakeNodePhase.Rejecting)
                return await RejectAsync("57P01", "server is not accepting clients, try another node");
            node.CountLogin();
            if (node.LoginError is { } code)
                return await RejectAsync(code, "could not retrieve the user account", "ERROR");
            var (startup, sqlState, rejection) = FakeStartupRouter.Route(packet, node.Cluster);
            if (startup is null)
                return await RejectAsync(sqlState, rejection);
            // No password is asked for. This is inferred from cockroachdb/cockroach#20800 and #149415.
            if (FakeStartupRouter.GetUser(packet) is var user && !await node.Cluster.HasUserAsync(user))
                return await RejectAsync("28P01", $"password authentication failed for user {user}", "ERROR");
            await _serverSocket.ConnectAsync(IPAddress.Loopback, node.Cluster.DatabasePort);
            await _serverSocket.SendAsync(startup, SocketFlags.None);
            node.Metrics.RecordConnection();
            return true;
        }
    }

    private async Task<bool> RejectAsync(string sqlState, string message, string severity = "FATAL")
    {
        node.Metrics.RecordRejection();
        await SendToClientAsync(FakeMessages.CreateError(severity, sqlState, message));

        // Ending the receive side too would let the relay dispose the socket during this call, which resets it.
        client.Shutdown(SocketShutdown.Send);
        Dispose();
        return false;
    }

    private async Task RelayFromClientAsync()
    {
        ArrayBufferWriter<byte> output = new();
        do
        {
            while (_clientReader.TryReadMessage(out var type, out var message))
            {
                // One request at a time, but the data of a COPY belongs to its request.
                if (type is not ('d' or 'c' or 'f') && _responseSignal is { Task.IsCompleted: false } responseSignal)
                {
                    await SendToServerAsync(output);
                    await Task.WhenAny(responseSignal.Task, _closedSignal.Task);
                }

                if (!TryForward(type, message, output))
                {
                    // Further messages are not executed. Returning now would close the connection before the shutdown
                    // message is sent.
                    await _closedSignal.Task;
                    return;
                }
            }

            await SendToServerAsync(output);
        } while (await _clientReader.ReceiveAsync());
    }

    private bool TryForward(char type, ReadOnlyMemory<byte> message, ArrayBufferWriter<byte> output)
    {
        lock (_lock)
        {
            if (_isClosing || _closedSignal.Task.IsCompleted)
                return false;

            // Query, Sync and FunctionCall are each answered by a ReadyForQuery.
            if (IsLoggedIn && type is 'Q' or 'S' or 'F')
            {
                _pendingResponses++;
                _responseSignal = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            }

            if (node.Cluster.Version.ReportsStalePlansLate)
                _stalePlans.OnRequest(message.Span);

            // The transferred session continues on another node.
            if (type != 'X' || _rewriter.ExportedSessionName is null)
                _transactions.Forward(_rewriter.Rewrite(type, message).Span, output);

            return true;
        }
    }

    private async Task SendToServerAsync(ArrayBufferWriter<byte> output)
    {
        if (_rewriter.ImportedSessionName is { } name)
        {
            _rewriter.ImportedSessionName = null;
            var previousServer = _serverSocket;
            _serverSocket = await node.Cluster.ImportSessionAsync(name);
            previousServer.Dispose();
        }

        if (output.WrittenCount > 0)
            await _serverSocket.SendAsync(output.WrittenMemory, SocketFlags.None);

        output.Clear();
    }

    private async Task RelayFromServerAsync()
    {
        while (true)
        {
            var server = _serverSocket;
            try
            {
                await RelayFromServerAsync(new FakeFrameReader(server));
            }
            catch (Exception e)
                when (!ReferenceEquals(server, _serverSocket) && e is SocketException or ObjectDisposedException)
            {
                // Another session has taken the place of this one.
            }

            if (ReferenceEquals(server, _serverSocket))
                return;
        }
    }

    private async Task RelayFromServerAsync(FakeFrameReader serverReader)
    {
        ArrayBufferWriter<byte> output = new();
        while (await serverReader.ReceiveAsync(_migrationCancellation.Token))
        {
            // A shutdown error must not overtake the response that has made the session idle.
            await _clientWriteLock.WaitAsync();
            try
            {
                output.Clear();
                while (serverReader.TryReadMessage(out var type, out var message))
                {
                    if (ForwardResponse(type, message, output) is { } replaySql)
                        await _serverSocket.SendAsync(FakeMessages.Create('Q', replaySql), SocketFlags.None);
                }

                if (output.WrittenCount > 0)
                    await client.SendAsync(output.WrittenMemory, SocketFlags.None);
            }
            finally
            {
                _clientWriteLock.Release();
            }

            // A node that drains sends its shutdown error together with the end of a transaction.
            if (node.Phase == FakeNodePhase.Closing && await CloseIfIdleAsync())
            {
                await _closedSignal.Task;
                return;
            }
        }
    }

    /// <summary>Writes PostgreSQL's message for the client. Returns a query that must run first, or null.</summary>
    private string? ForwardResponse(char type, Memory<byte> message, ArrayBufferWriter<byte> output)
    {
        lock (_lock)
        {
            if (type == 'Z')
            {
                if (_transactions.OnReady((char)message.Span[5], out var reports) is { } replaySql)
                    return replaySql;

                foreach (var report in reports)
                    output.Write(RewriteResponse('S', report).Span);
            }

            if (type == 'Z' || _transactions.ShouldForward(message.Span))
                _stalePlans.WriteResponse(RewriteResponse(type, message).Span, output);

            return null;
        }
    }

    private ReadOnlyMemory<byte> RewriteResponse(char type, Memory<byte> message)
    {
        switch (type)
        {
            case 'S' when !IsLoggedIn:
                return FakeParameters.RewriteAtLogin(message, node.Cluster.Version);
            case 'S':
                return FakeParameters.IsReportedOnChange(FakeMessages.ReadText(message.Span, 5)) ? message : default;
            case 'K':
                ServerCancelKey = message[5..].ToArray();
                CancelKey = node.Cluster.Register(node, this);
                var key = new byte[8];
                BinaryPrimitives.WriteUInt64BigEndian(key, CancelKey);
                return (byte[])
                    [.. FakeParameters.CreateExtraReports(node.Cluster.Version), .. FakeMessages.Create('K', key)];
            case 'E':
                return _rewriter.RewriteError(message);
            case 'Z':
                _transactionStatus = (char)message.Span[5];
                if (IsLoggedIn)
                    _pendingResponses--;
                _isLoggedIn = true;
                _responseSignal?.TrySetResult();
                break;
        }

        return message;
    }

    private async Task SendToClientAsync(ReadOnlyMemory<byte> bytes)
    {
        await _clientWriteLock.WaitAsync();
        try
        {
            await client.SendAsync(bytes, SocketFlags.None);
        }
        finally
        {
            _clientWriteLock.Release();
        }
    }
}
