using System.Globalization;
using System.Net.Sockets;
using System.Runtime.InteropServices;

namespace Dcp.Server.Hosting;

/// <summary>Sends requests to a supervisor's control socket.</summary>
internal static partial class SupervisorClient
{
    private static readonly TimeSpan s_timeout = Supervisor.RestartTimeout + TimeSpan.FromSeconds(10);

    /// <summary>Returns the new process's id.</summary>
    /// <exception cref="IOException">The restart has failed. The message has the reason.</exception>
    internal static async Task<int> RestartOnlineAsync(int supervisorId) =>
        int.Parse(
            await RequestAsync(supervisorId, SupervisorConnection.Restart, "").ConfigureAwait(false),
            CultureInfo.InvariantCulture
        );

    internal static Task ReportHandoverAsync() => ReportAsync(SupervisorConnection.HandedOver, "");

    internal static Task ReportFailureAsync(string reason) => ReportAsync(SupervisorConnection.Failed, reason);

    private static async Task ReportAsync(string word, string text)
    {
        try
        {
            await RequestAsync(GetParentId(), word, text).ConfigureAwait(false);
        }
        catch (IOException)
        {
            // The supervisor still gets the exit code.
        }
    }

    private static async Task<string> RequestAsync(int supervisorId, string word, string text)
    {
        using CancellationTokenSource timeout = new(s_timeout);
        try
        {
            using var socket = SupervisorConnection.CreateSocket();
            await socket
                .ConnectAsync(SupervisorConnection.GetEndPoint(supervisorId), timeout.Token)
                .ConfigureAwait(false);
            using SupervisorConnection connection = new(socket);
            if (connection.GetPeer().ProcessId != supervisorId)
                throw new IOException("another process has the supervisor's control socket");
            await connection.SendAsync(word, text, timeout.Token).ConfigureAwait(false);
            var reply = await connection.ReceiveAsync(timeout.Token).ConfigureAwait(false);
            return reply.Word == SupervisorConnection.Ok ? reply.Text : throw new IOException(reply.Text);
        }
        catch (Exception exception) when (exception is SocketException or OperationCanceledException)
        {
            throw new IOException($"the supervisor (pid {supervisorId}) does not respond", exception);
        }
    }

    [LibraryImport("libc", EntryPoint = "getppid")]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static partial int GetParentId();
}
