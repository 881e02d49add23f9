using Dcp.Wire;

namespace Dcp.Server.Session;

/// <summary>Examines the input of a client that waits for a server, without consuming it.</summary>
internal static class PendingInput
{
    /// <summary>The number of requests that have begun; null if the client is in the middle of a message.</summary>
    internal static int? CountRequests(ClientSession session)
    {
        if (!session.ToServer.IsBetweenMessages)
            return null;
        MessageScanner scanner = new(int.MaxValue);
        var (count, isMidRequest) = (0, false);
        for (var input = session.Connection.Input; !input.IsEmpty; )
        {
            if (!scanner.TryReadComplete(input, out var total))
                return null;
            input = input[total..];
            count += isMidRequest ? 0 : 1;
            isMidRequest =
                (FrontendCode)scanner.Type
                    is not (FrontendCode.Query or FrontendCode.Sync or FrontendCode.FunctionCall);
        }

        return count;
    }
}
