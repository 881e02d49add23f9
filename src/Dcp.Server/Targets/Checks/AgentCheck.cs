using System.Text;

namespace Dcp.Server.Targets.Checks;

/// <summary>
/// Asks an agent in HAProxy's format: one line of words about the target. If the agent cannot be reached, that says
/// nothing about the target.
/// </summary>
internal static class AgentCheck
{
    private const int LongestLine = 512;

    /// <summary>The agent's reply, or null if there was none, and the result of the check.</summary>
    internal static async Task<(AgentReply? Reply, CheckResult Result)> RunAsync(CheckCall call)
    {
        var (line, failure) = await CheckLine.OpenAsync(
            call.Reactor,
            call.PortOf(call.Config.AgentPort),
            call.Config.AgentInter
        );
        if (line is null)
            return (null, failure!);
        using (line)
        {
            for (var last = false; ; last = !await line.WaitAsync())
            {
                var input = line.Connection.Input;
                var end = input.IndexOfAny((byte)'\n', (byte)'\r');
                if (end < 0 && line.Connection.InputEnded)
                    end = input.Length;
                if (end > 0)
                    return Read(Encoding.ASCII.GetString(input[..end]));
                if (input.Length > LongestLine)
                    return (null, CheckResult.Fail("L7RSP", "invalid agent response"));
                if (end == 0 || last)
                    return (null, line.Silence("L7"));
            }
        }
    }

    private static (AgentReply Reply, CheckResult Result) Read(string line)
    {
        var reply = AgentReply.Parse(line);
        return (reply, reply.IsUp == false ? CheckResult.Fail("L7STS", line) : CheckResult.Pass("L7OK", line));
    }
}
