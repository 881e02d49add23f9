using System.Net.Sockets;
using Dcp.Server.Session;
using Microsoft.Extensions.Logging;

namespace Dcp.Server.Hosting;

/// <summary>Serves a supervisor's control socket, for root, its own user and its own processes.</summary>
internal sealed class SupervisorListener : IAsyncDisposable
{
    private static readonly TimeSpan s_retryDelay = TimeSpan.FromSeconds(1);

    private readonly Socket _socket;
    private readonly Supervisor _supervisor;
    private readonly CancellationTokenSource _stop = new();
    private readonly Task _acceptTask;

    private SupervisorListener(Socket socket, Supervisor supervisor, TimeProvider clock)
    {
        (_socket, _supervisor) = (socket, supervisor);
        _acceptTask = AcceptAsync(clock);
    }

    /// <summary>Null if the socket is not available, which is no reason to leave clients unserved.</summary>
    internal static SupervisorListener? TryStart(Supervisor supervisor, ILogger logger, TimeProvider clock)
    {
        var socket = SupervisorConnection.CreateSocket();
        try
        {
            socket.Bind(SupervisorConnection.GetEndPoint(Environment.ProcessId));
            socket.Listen();
            return new SupervisorListener(socket, supervisor, clock);
        }
        catch (SocketException exception)
        {
            socket.Dispose();
            logger.LogWarning("supervisor: online restarts are not available: {Reason}", exception.Message);
            return null;
        }
    }

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync().ConfigureAwait(false);
        await _acceptTask.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _socket.Dispose();
        _stop.Dispose();
    }

    private async Task AcceptAsync(TimeProvider clock)
    {
        while (true)
        {
            try
            {
                _ = ServeAsync(await _socket.AcceptAsync(_stop.Token).ConfigureAwait(false), _stop.Token);
            }
            catch (SocketException)
            {
                // The host may have run out of descriptors.
                await Task.Delay(s_retryDelay, clock, _stop.Token).ConfigureAwait(false);
            }
        }
    }

    private async Task ServeAsync(Socket socket, CancellationToken cancellation)
    {
        using SupervisorConnection connection = new(socket);
        try
        {
            var (processId, userId) = connection.GetPeer();
            var child = _supervisor.Find(processId);
            if (child is null && userId != 0 && userId != ProcessOwner.UserId)
                return;
            var request = await connection.ReceiveAsync(cancellation).ConfigureAwait(false);
            var reply = await RunAsync(child, request.Word, request.Text).ConfigureAwait(false);
            await connection.SendAsync(reply.Word, reply.Text, cancellation).ConfigureAwait(false);
        }
        catch (Exception exception) when (exception is IOException or SocketException or OperationCanceledException)
        {
            // An interrupted command does not stop its restart.
        }
    }

    private async Task<(string Word, string Text)> RunAsync(SupervisedProcess? sender, string word, string text)
    {
        switch (word)
        {
            case SupervisorConnection.HandedOver when sender is not null:
                sender.OnHandedOver();
                return (SupervisorConnection.Ok, "");
            case SupervisorConnection.Failed when sender is not null:
                sender.Failure = text;
                return (SupervisorConnection.Ok, "");
            case SupervisorConnection.Restart when sender is null:
                try
                {
                    return (SupervisorConnection.Ok, $"{await _supervisor.RestartOnlineAsync().ConfigureAwait(false)}");
                }
                catch (IOException exception)
                {
                    return (SupervisorConnection.Failed, exception.Message);
                }
            default:
                return (SupervisorConnection.Failed, $"the supervisor does not accept '{word}'");
        }
    }
}
