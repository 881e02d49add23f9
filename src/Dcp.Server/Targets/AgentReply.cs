using System.Globalization;

namespace Dcp.Server.Targets;

/// <summary>An agent's reply about its target. Values that the agent did not mention are null.</summary>
/// <param name="IsUp">True for up; false for down, fail and stopped.</param>
/// <param name="WeightPercent">The percentage of the configured weight.</param>
/// <param name="Admin">The state: ready, drain or maint.</param>
internal sealed record AgentReply(bool? IsUp, int? WeightPercent, AdminState? Admin, int? MaxConn)
{
    private static readonly char[] s_separators = [' ', '\t', ','];

    /// <summary>The current values. Those that this reply does not mention are as in the replies before it.</summary>
    internal AgentReply MergeWith(AgentReply? previous) =>
        new(
            IsUp ?? previous?.IsUp,
            WeightPercent ?? previous?.WeightPercent,
            Admin ?? previous?.Admin,
            MaxConn ?? previous?.MaxConn
        );

    /// <summary>
    /// Reads a reply. Unknown words are ignored, as the authors of agents expect. Text after <c>#</c> is a comment.
    /// </summary>
    internal static AgentReply Parse(string line)
    {
        AgentReply reply = new(null, null, null, null);
        foreach (var word in line.Split('#')[0].Split(s_separators, StringSplitOptions.RemoveEmptyEntries))
        {
            reply = word.ToLowerInvariant() switch
            {
                "up" => reply with { IsUp = true },
                "down" or "fail" or "failed" or "stopped" => reply with { IsUp = false },
                "ready" => reply with { Admin = AdminState.Ready },
                "drain" => reply with { Admin = AdminState.Drain },
                "maint" => reply with { Admin = AdminState.Maint },
                ['m', 'a', 'x', 'c', 'o', 'n', 'n', ':', .. var number] when ParseNumber(number) is { } limit =>
                    reply with
                    {
                        MaxConn = limit,
                    },
                [.. var number, '%'] when ParseNumber(number) is { } percent and <= 25_600 => reply with
                {
                    WeightPercent = percent,
                },
                _ => reply,
            };
        }

        return reply;
    }

    private static int? ParseNumber(string text) =>
        int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var number) ? number : null;
}
