using Dcp.Server.Config;

namespace Dcp.Server.Admin.Shows;

/// <summary>
/// The configuration that a cluster node serves. Only for administrators, because a digest can confirm a guessed
/// password.
/// </summary>
internal sealed class FingerprintShow()
    : Show(
        "FINGERPRINT",
        "kind = file, setting or users; rows appear only for administrators, in a cluster",
        "name = path of the file, or name of the setting",
        "digest = of the loaded content; for users, none if no user can log in"
    )
{
    private protected override IEnumerable<string?[]> GetRows(ConsoleContext context)
    {
        if (!context.IsAdmin || context.Control.Cluster is null)
            yield break;
        var config = context.Host.Registry.Config;
        foreach (var (path, digest) in context.Control.LoadedFiles.Digests)
            yield return [ConfigFingerprint.FileKind, path, digest];
        foreach (var (name, digest) in ConfigFingerprint.DigestSettings(config))
            yield return [ConfigFingerprint.SettingKind, name, digest];
        if (config is { HasNoUsers: true, Frontends.Count: 0 })
            yield return [ConfigFingerprint.UsersKind, "", ConfigFingerprint.NoUsers];
    }
}
