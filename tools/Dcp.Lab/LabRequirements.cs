using Dcp.Cluster;
using Dcp.Cluster.Processes;
using Dcp.Workload.Database;

namespace Dcp.Lab;

/// <summary>Checks and installs the prerequisites for a lab.</summary>
internal static class LabRequirements
{
    private static readonly (string Path, string Package)[] s_requiredFiles =
    [
        ("/usr/sbin/corosync", "corosync"),
        ("/usr/sbin/pacemakerd", "pacemaker"),
        ("/usr/sbin/crm_mon", "pacemaker-cli-utils"),
        ("/usr/lib/ocf/resource.d", "pacemaker"),
        ("/usr/bin/nsenter", "util-linux"),
        ("/bin/bash", "bash"),
    ];

    private static readonly TimeSpan s_installTimeout = TimeSpan.FromMinutes(10);

    /// <summary>The reason why this machine cannot run a lab; null if it can.</summary>
    internal static async Task<string?> FindMissingAsync()
    {
        if (!OperatingSystem.IsLinux())
            return "a lab requires Linux namespaces";
        if (!Environment.IsPrivilegedProcess)
            return "a lab requires root to create namespaces, a bridge and mounts";
        if (FindMissingPackages() is { Count: > 0 } packages)
            return $"missing packages: {string.Join(' ', packages)} (use apt-get, or 'up' or 'experiment' with --install)";
        var probe = await ExternalTool.RunAsync(
            [.. LabNamespace.UnshareCommand, "ip", "link", "add", "br0", "type", "bridge"],
            ExternalTool.DefaultTimeout
        );
        return probe.Ok ? null : $"cannot create a network namespace with a bridge: {probe.ErrorMessage}";
    }

    /// <summary>Installs the missing packages, without starting their daemons on this machine.</summary>
    internal static async Task InstallAsync()
    {
        if (FindMissingPackages() is not { Count: > 0 } packages)
            return;
        const string Script = """
            policy=/usr/sbin/policy-rc.d made=
            [ -e $policy ] || { printf '#!/bin/sh\nexit 101\n' >$policy && chmod 755 $policy && made=1; }
            export DEBIAN_FRONTEND=noninteractive
            apt-get -q -o DPkg::Lock::Timeout=400 update &&
                apt-get -q -y --no-install-recommends -o DPkg::Lock::Timeout=400 -o Dpkg::Use-Pty=0 install "$@"
            status=$?
            [ -z "$made" ] || rm -f $policy
            exit $status
            """;
        var result = await ExternalTool.RunAsync(["sh", "-c", Script, "install", .. packages], s_installTimeout);
        if (!result.Ok)
            throw new ClusterException($"could not install {string.Join(' ', packages)}: {result.ErrorMessage}");
    }

    private static List<string> FindMissingPackages()
    {
        List<string> packages =
        [
            .. s_requiredFiles.Where(file => !Path.Exists(file.Path)).Select(file => file.Package).Distinct(),
        ];
        if (PostgresPrograms.FindOnPath("ip") is null)
            packages.Add("iproute2");
        try
        {
            PostgresPrograms.FindDirectory();
        }
        catch (DatabaseUnavailableException)
        {
            packages.Add("postgresql");
        }

        return packages;
    }
}
