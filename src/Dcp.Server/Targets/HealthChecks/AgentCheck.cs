using System.Text;

namespace Dcp.Server.Targets.HealthChecks;

/// <summary>
/// Asks an agent in HAProxy's format: one line of words about the target. If the agent cannot be reached, that says
/// nothing about the target.
/// </summary>
internal static class AgentCheck
{
    private const int MaxLineLength = 512;

    /// <summary>The agent's reply, or null if there was none, and the result of the check.</summary>
    internal static async Task<(AgentReply? Reply, CheckResult Result)> RunAsync(CheckRequest request)
    {
        var (checkConnection, failure) = await CheckConnection.OpenAsync(
            request.Reactor,
            request.WithPort(request.Config.AgentPort),
            request.Config.AgentInterval
        );
        if (checkConnection is null)
            return (null, failure!);
        using (checkConnection)
        {
            for (var isLastAttempt = false; ; isLastAttempt = !await checkConnection.WaitAsync())
            {
                var input = checkConnection.Connection.Input;
                var end = input.IndexOfAny((byte)'\n', (byte)'\r');
                if (end < 0 && checkConnection.Connection.InputEnded)
                    end = input.Length;
                if (end > 0)
                    return Parse(Encoding.ASCII.GetString(input[..end]));
                if (input.Length > MaxLineLength)
                    return (null, CheckResult.Fail("L7RSP", "invalid agent response"));
                if (end == 0 || isLastAttempt)
                    return (null, checkConnection.NoResponseFailure("L7"));
            }
        }
    }

    private static (AgentReply Reply, CheckResult Result) Parse(string text)
    {
        var reply = AgentReply.Parse(text);
        return (reply, reply.IsUp == false ? CheckResult.Fail("L7STS", text) : CheckResult.Pass("L7OK", text));
    }
}
