using System.Net.Sockets;
using Dcp.Wire;

namespace Dcp.Client;

/// <summary>Asks whether a server accepts logins, like libpq's PQping. It needs no password.</summary>
public static class Ping
{
    /// <summary>The answers, with the exit codes of pg_isready.</summary>
    public enum Answer
    {
        Accepting,
        Rejecting,
        None,
    }

    /// <returns>The reason is empty if the server accepts logins.</returns>
    public static async Task<(Answer Answer, string Reason)> AskAsync(SimpleQuerySettings settings, TimeSpan limit)
    {
        using CancellationTokenSource patience = new(limit);
        try
        {
            var stream = await SimpleQueryClient.OpenAsync(settings, patience.Token).ConfigureAwait(false);
            using SimpleQueryClient client = new(settings, stream);
            await client.SendStartupAsync(patience.Token).ConfigureAwait(false);
            var (type, _) = await client.ReadLoginAsync(patience.Token).ConfigureAwait(false);
            return type is BackendCode.Authentication or BackendCode.NegotiateProtocolVersion
                ? (Answer.Accepting, "")
                : (Answer.None, "not a PostgreSQL response");
        }
        catch (ServerErrorException refusal)
        {
            // Any other error is about this user or database.
            return refusal.SqlState == SqlState.CannotConnectNow
                ? (Answer.Rejecting, refusal.Message)
                : (Answer.Accepting, "");
        }
        catch (Exception e) when (e is IOException or SocketException)
        {
            return (Answer.None, e.Message);
        }
        catch (OperationCanceledException)
        {
            return (Answer.None, $"no response within {limit.TotalSeconds} s");
        }
    }
}
