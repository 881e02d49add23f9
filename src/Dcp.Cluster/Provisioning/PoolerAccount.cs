using System.Text;
using Dcp.Cluster.Distribution;
using Dcp.Cluster.Processes;
using Dcp.Server.Config;
using Dcp.Server.Config.Schema;
using Dcp.Server.Hosting;

namespace Dcp.Cluster.Provisioning;

/// <summary>
/// The unprivileged account of a node's dcp. <c>join</c> and <c>restart</c> choose it, after they have checked that it
/// can do what dcp needs. Until then, the node runs dcp as root.
/// </summary>
internal sealed record PoolerAccount(string Name, uint UserId, uint GroupId)
{
    internal const string RootName = "root";

    private const string PackageAccount = "dcp";
    private const string AccountNamePath = "/etc/corosync/dcp-account";
    private const string CorosyncAccessPath = "/etc/corosync/uidgid.d/dcp";

    /// <summary>Null if dcp runs as root.</summary>
    internal static PoolerAccount? ReadCurrent() =>
        File.Exists(AccountNamePath) ? Find(File.ReadAllText(AccountNamePath).Trim()) : null;

    /// <summary>Null for root, and if there is no such account.</summary>
    internal static PoolerAccount? Find(string name)
    {
        try
        {
            var (userId, groupId) = SystemAccount.Find(name);
            return userId == 0 ? null : new PoolerAccount(name, userId, groupId);
        }
        catch (IOException)
        {
            return null;
        }
    }

    /// <summary>The account that dcp should use with this configuration; null for root.</summary>
    internal static PoolerAccount? Choose(DcpConfig config) =>
        config.Pooler.User is { Length: > 0 } name ? Find(name)
        : ServiceUnit.IsInstalled ? Find(PackageAccount)
        : null;

    /// <summary>The files that dcp reads, at a reload or at a login.</summary>
    internal static IEnumerable<string> ListInputFiles(DcpConfig config) =>
        ConfigFiles.ExpandPerUserFiles(ConfigFiles.All(config).Concat(ConfigFiles.Named(config, FileRole.Credential)));

    /// <summary>Chooses the account for dcp's next start. Returns a line for the operator, or null.</summary>
    /// <param name="isRunning">dcp already runs here, so a change of account could break logins that work.</param>
    internal static async Task<string?> SetUpAsync(ClusterFiles files, DcpConfig config, bool isRunning)
    {
        var current = ReadCurrent();
        if (Choose(config) is not { } account)
        {
            Remove(files);
            return null;
        }

        ConfigDirectory.Default.GrantReadAccess(config, account);
        if (account == current)
            return null;
        var isUserConfigured = config.Pooler.User is { Length: > 0 };
        var obstacle = (isUserConfigured ? null : ServiceUnit.FindObstacle(config))
            ?? (isRunning && !isUserConfigured ? FindAccountDependency(config) : null)
            ?? await ConfigTrial.TryInstalledAsync(account);
        if (obstacle is not null)
            return $"dcp cannot use the account {account.Name}: {obstacle}. To stay with root, set user = {RootName}";

        // Corosync does not start if a name in this file is unknown, but accepts any number.
        files.Write(
            CorosyncAccessPath,
            Encoding.ASCII.GetBytes($"uidgid {{\n    uid: {account.UserId}\n}}\n"),
            ClusterFiles.WorldReadable
        );
        files.Write(AccountNamePath, Encoding.UTF8.GetBytes($"{account.Name}\n"), ClusterFiles.WorldReadable);
        return $"from its next start, dcp runs under the account {account.Name}";
    }

    internal static void Remove(ClusterFiles files)
    {
        files.Remove(AccountNamePath);
        files.Remove(CorosyncAccessPath);
    }

    /// <summary>Gives the account its files and access to Corosync, before each start.</summary>
    internal async Task PrepareStartAsync(DcpConfig config)
    {
        ConfigDirectory.Default.GrantReadAccess(config, this);
        if (config.Pooler.LogFile is { Length: > 0 } logFile && Directory.Exists(Path.GetDirectoryName(logFile)))
        {
            // CreateNew and lchown follow no link that the account may have left in a directory of its own.
            if (!Path.Exists(logFile))
                await new FileStream(logFile, FileMode.CreateNew).DisposeAsync();
            if (!logFile.StartsWith("/dev/", StringComparison.Ordinal))
                new FileOwner(UserId, GroupId).Apply(logFile);
        }

        // A running Corosync does not read its new file.
        await ExternalTool.RunAsync(
            ["corosync-cmapctl", "-s", $"uidgid.uid.{UserId}", "u8", "1"],
            ExternalTool.DefaultTimeout
        );
    }

    /// <summary>Finds a feature whose logins depend on dcp's account, which no check of files would reveal.</summary>
    private static string? FindAccountDependency(DcpConfig config)
    {
        var feature =
            config.Pooler.AuthType == AuthType.Pam || config.Hba.HasExternalMethods ? "external authentication"
            : config.Entries.Any(entry => entry.PasswordSource.Command is not null) ? "password_command"
            : config.Entries.SelectMany(entry => entry.Targets).Any(target => target.IsUnix)
                ? "a database's Unix socket"
            : null;
        return feature is null ? null : $"{feature} may depend on root. If it does not, set user = {PackageAccount}";
    }
}
