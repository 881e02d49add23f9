using Dcp.Cluster.Distribution;

namespace Dcp.Cluster.Agents;

/// <summary><c>dcp ocf NAME ACTION</c>: runs dcp as Pacemaker's resource agent. The exit code is an OCF code.</summary>
internal static class AgentProgram
{
    internal const string PoolerAgentName = "pooler";
    internal const string VipAgentName = "vip";

    internal static async Task<int> RunAsync(string agentName, string action, AgentContext context, TimeProvider clock)
    {
        if (agentName is not (PoolerAgentName or VipAgentName))
            return context.Fail(
                OcfCode.BadArguments,
                $"unknown agent '{agentName}'; use {PoolerAgentName} or {VipAgentName}"
            );
        if (action is "meta-data")
        {
            await context.Output.WriteAsync(agentName == PoolerAgentName ? PoolerAgent.Metadata : VipAgent.Metadata);
            return OcfCode.Success;
        }

        if (context.GetString("config") is not { } path)
            return context.Fail(OcfCode.BadArguments, "missing parameter config (dcp's configuration file)");

        // This comes before the file is read, because the cluster's version may replace a file that is invalid.
        if (agentName == PoolerAgentName && action is "start" or "monitor" && context.IsMemberPooler)
            await HelperProcess.EnsureRunningAsync(isForStart: action == "start");
        var file = PoolerFile.Read(path, isForStart: agentName == PoolerAgentName && action == "start");
        if (file.LoadError is { } problem && !WorksWithoutConfig(agentName, action))
            return context.Fail(OcfCode.NotInstalled, problem);
        try
        {
            return agentName == PoolerAgentName
                ? await RunPoolerAsync(action, new PoolerAgent(context, file, clock), context)
                : await RunVipAsync(action, new VipAgent(context, file.Config, clock), context);
        }
        catch (Exception e) when (e is ClusterException or IOException or UnauthorizedAccessException)
        {
            return context.Fail(OcfCode.GenericError, e.Message);
        }
    }

    /// <summary>
    /// Returns true for actions that must work even if the file has become invalid since dcp started. Otherwise a
    /// mistake in the file would cause the host to be fenced, or prevent an address from using a working dcp.
    /// </summary>
    private static bool WorksWithoutConfig(string agentName, string action) =>
        action is "stop" or "monitor" or "status" || (agentName == VipAgentName && action == "start");

    private static async Task<int> RunPoolerAsync(string action, PoolerAgent agent, AgentContext context) =>
        action switch
        {
            "start" => await agent.StartAsync(),
            "stop" => await agent.StopAsync(),
            "monitor" or "status" => await agent.MonitorAsync(),
            "reload" => await agent.ReloadAsync(),
            "validate-all" => OcfCode.Success,
            _ => context.Fail(OcfCode.Unimplemented, $"unknown action '{action}'"),
        };

    private static async Task<int> RunVipAsync(string action, VipAgent agent, AgentContext context)
    {
        if (agent.Validate() is { } problem)
            return context.Fail(OcfCode.BadArguments, problem);
        return action switch
        {
            "start" => await agent.StartAsync(),
            "stop" => await agent.StopAsync(),
            "monitor" or "status" => await agent.MonitorAsync(),
            "validate-all" => OcfCode.Success,
            _ => context.Fail(OcfCode.Unimplemented, $"unknown action '{action}'"),
        };
    }
}
