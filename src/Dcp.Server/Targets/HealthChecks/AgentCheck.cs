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
        var (host, failure) = await HostConnection.OpenAsync(
            request.Reactor,
            request.WithPort(request.Config.AgentPort),
            request.RoundTrip,
            new SharedDeadline(request.Reactor.Clock, TimeLimit.PlusRoundTrips(request.Config.AgentInterval))
        );
        if (host is null)
            return (null, failure!);
        using (host)
        {
            host.ExpectResponse();
            for (var isLastAttempt = false; ; isLastAttempt = !await host.WaitAsync())
            {
                var input = host.Connection.Input;
                var end = input.IndexOfAny((byte)'\n', (byte)'\r');
                if (end < 0 && host.Connection.InputEnded)
                    end = input.Length;
                if (end > 0)
                    return Parse(Encoding.ASCII.GetString(input[..end]));
                if (input.Length > MaxLineLength)
                    return (null, CheckResult.Fail("L7RSP", "invalid agent response"));
                if (end == 0 || isLastAttempt)
                    return (null, host.NoResponseFailure("L7"));
            }
        }
    }

    private static (AgentReply Reply, CheckResult Result) Parse(string text)
    {
        var reply = AgentReply.Parse(text);
        return (reply, reply.IsUp == false ? CheckResult.Fail("L7STS", text) : CheckResult.Pass("L7OK", text));
    }
}
