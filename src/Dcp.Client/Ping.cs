using System.Net.Sockets;
using Dcp.Wire;

namespace Dcp.Client;

/// <summary>Asks whether a server accepts logins, like libpq's PQping. It needs no password.</summary>
public static class Ping
{
    /// <summary>The responses, with the exit codes of pg_isready.</summary>
    public enum Status
    {
        Accepting,
        Rejecting,
        NoResponse,
    }

    /// <returns>The reason is empty if the server accepts logins.</returns>
    public static async Task<(Status Status, string Reason)> ProbeAsync(SimpleQuerySettings settings, TimeSpan timeout)
    {
        using CancellationTokenSource timeoutSource = new(timeout);
        try
        {
            var stream = await SimpleQueryClient.OpenStreamAsync(settings, timeoutSource.Token).ConfigureAwait(false);
            using SimpleQueryClient client = new(settings, stream);
            await client.SendStartupAsync(timeoutSource.Token).ConfigureAwait(false);
            var (type, _) = await client.ReadLoginMessageAsync(timeoutSource.Token).ConfigureAwait(false);
            return type is BackendCode.Authentication or BackendCode.NegotiateProtocolVersion
                ? (Status.Accepting, "")
                : (Status.NoResponse, "not a PostgreSQL response");
        }
        catch (ServerErrorException rejection)
        {
            // Any other error is about this user or database.
            return rejection.SqlState == SqlState.CannotConnectNow
                ? (Status.Rejecting, rejection.Message)
                : (Status.Accepting, "");
        }
        catch (Exception e) when (e is IOException or SocketException)
        {
            return (Status.NoResponse, e.Message);
        }
        catch (OperationCanceledException)
        {
            return (Status.NoResponse, $"no response within {timeout.TotalSeconds} s");
        }
    }
}
