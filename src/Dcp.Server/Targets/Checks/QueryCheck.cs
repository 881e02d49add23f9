namespace Dcp.Server.Targets.Checks;

/// <summary>
/// Logs in and runs a query. Also finds out the host's role. Most servers report at login whether they are a standby,
/// and a primary is asked for its timeline.
/// </summary>
internal static class QueryCheck
{
    internal static async Task<CheckResult> RunAsync(CheckCall call)
    {
        var (session, failure) = await CheckSession.OpenAsync(call);
        if (session is null)
            return failure!;
        using (session)
        {
            HostInquiry inquiry = new(async question => ReplyOf(await session.AskAsync(question)));
            var asks = call.Access.AskRole;
            var facts = await inquiry.RunAsync(session.Parameters, asks, asks && !call.HidesTimeline);
            var (answer, error) = await session.AskAsync(call.Config.Query);
            var first = answer is [[var cell, ..], ..] ? cell : null;
            var result = error
                ?? (
                    call.Config.Expect is not { } expected || first == expected
                        ? CheckResult.Pass("L7OK", first ?? "")
                        : CheckResult.Fail("L7STS", $"returned {first ?? "nothing"}, expected {call.Config.Expect}")
                );
            return result with { Facts = facts, HidesTimeline = inquiry.HidesTimeline };
        }
    }

    private static HostReply ReplyOf((IReadOnlyList<string?[]> Rows, CheckResult? Failure) answer) =>
        new(answer.Rows is [var cells, ..] ? cells : null, answer.Failure is { Code: "L7STS" });
}
