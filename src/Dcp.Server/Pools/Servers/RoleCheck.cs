using Dcp.Server.Config;
using Dcp.Server.Targets;
using Dcp.Wire;

namespace Dcp.Server.Pools;

/// <summary>
/// Checks whether the host of a server that has just logged in has the role that target_session_attrs requires. On the
/// server's reactor.
/// </summary>
internal static class RoleCheck
{
    /// <summary>Null if the host has the role. Otherwise the server is closed.</summary>
    internal static async Task<LoginFailed?> RunAsync(
        ServerConnection server,
        TargetSet targets,
        Member member,
        SessionAttrs attrs,
        CommonLimit time
    )
    {
        HostInquiry inquiry = new(question => AskAsync(server, question, time.Left));
        var asksTimeline = !member.HidesTimeline && targets.Members.Count > 1 && server.Dialect.HasStandbys;
        if (await inquiry.RunAsync(server.Welcome, asksRole: true, asksTimeline) is not { } facts)
            return Drop(server, "could not determine whether the server is writable");
        member.HidesTimeline |= inquiry.HidesTimeline;
        var role = facts.Role;
        DatabaseTargets.Learn(server.Pool.Set, server.Pool.Database, member, facts);
        if (member.Successor is { } successor)
            return Drop(server, $"server was replaced: {successor.Name} is the primary", isOther: true);
        var fits =
            attrs == SessionAttrs.PreferStandby
                ? role.InRecovery || !targets.Members.Any(MayBeStandby)
                : role.Satisfies(attrs);
        return fits
            ? null
            : Drop(server, $"server is a {role.Word}, which does not match target_session_attrs", isOther: true);

        bool MayBeStandby(Member other) =>
            !ReferenceEquals(other, member) && other.IsOpen && other.Role is null or { InRecovery: true };
    }

    private static async Task<HostReply> AskAsync(ServerConnection server, string question, TimeSpan limit)
    {
        var answer = await ServerQuery.AskAsync(server, question, limit);
        return answer.Error is null
            ? new HostReply(answer.Rows.FirstOrDefault(), IsRefused: false)
            : new HostReply(null, IsRefused: server.IsUsable);
    }

    /// <param name="isOther">The host is healthy, but has another role.</param>
    private static LoginFailed Drop(ServerConnection server, string message, bool isOther = false)
    {
        FrontendMessages.WriteTerminate(server.Connection!);
        server.Connection!.Close();
        return new LoginFailed(new PoolError(SqlState.ConnectionFailure, message), Refused: false, Away: isOther)
        {
            WrongRole = isOther,
        };
    }
}
