using System.CommandLine;
using Dcp.Cli;
using Dcp.Lab;

namespace Dcp.Tools.Lab;

/// <summary><c>dcp lab up</c></summary>
internal static class LabUpCommand
{
    private static readonly Option<int> s_nodes = new("--nodes")
    {
        Description = "Number of hosts: 2 or 3.",
        DefaultValueFactory = _ => 2,
    };
    private static readonly Option<int> s_vips = new("--vips")
    {
        Description = $"Number of virtual IP addresses: 1 to {LabPlan.MaxVips}, spread across the hosts.",
        DefaultValueFactory = _ => 1,
    };
    private static readonly Option<bool> s_ipv6 = new("--ipv6") { Description = "Add an IPv6 VIP." };
    private static readonly Option<bool> s_standby = new("--standby")
    {
        Description = "Add a synchronous standby database, so that the drill can fail over to it.",
    };
    private static readonly Option<bool> s_production = new("--production")
    {
        Description =
            "Add a client network, name servers, TLS, a connection limit and SCRAM, for more faults in the drill. "
            + $"The password is '{ProductionSetup.Password}'.",
    };
    private static readonly Option<int> s_tokenTimeout = new("--token")
    {
        Description = "Corosync's token timeout in milliseconds: how long a host may be unresponsive.",
        DefaultValueFactory = _ => DefaultTokenTimeoutMs,
    };

    private static readonly Option<bool> s_install = new("--install")
    {
        Description = "Install any missing Debian packages.",
    };

    internal const int DefaultTokenTimeoutMs = 500;

    internal static Command Create()
    {
        s_nodes.Validators.Add(result =>
        {
            if (result.GetValueOrDefault<int>() is not (2 or 3))
                result.AddError("--nodes must be 2 or 3");
        });
        s_vips.Validators.Add(result =>
        {
            if (result.GetValueOrDefault<int>() is not (>= 1 and <= LabPlan.MaxVips))
                result.AddError($"--vips must be between 1 and {LabPlan.MaxVips}");
        });
        Command command = new("up", "Create a lab and wait until its virtual IP address responds.")
        {
            s_nodes,
            s_vips,
            s_ipv6,
            s_standby,
            s_production,
            s_tokenTimeout,
            s_install,
        };
        return command.WithLabAction(
            async (parsed, lab, cancellation) =>
            {
                if (parsed.GetValue(s_install))
                    await LabRequirements.InstallAsync();
                LabBuilder builder = new(
                    lab,
                    new LabInfo(
                        parsed.GetValue(s_nodes),
                        parsed.GetValue(s_tokenTimeout),
                        parsed.GetValue(s_vips),
                        parsed.GetValue(s_ipv6),
                        parsed.GetValue(s_standby),
                        IsProduction: parsed.GetValue(s_production)
                    ),
                    text => Console.Error.WriteLine($"lab {lab.Name}: {text}"),
                    TimeProvider.System
                );
                var hosts = await builder.BuildAsync(cancellation);
                Console.Write((await LabStatus.ReadAsync(hosts)).ToText());
                Console.WriteLine($"start to VIP: {builder.TimeToVip.TotalSeconds:0.0} s");
                return ExitCode.Success;
            }
        );
    }
}
