using Dcp.Wire.Authentication;

namespace Dcp.Server.Config.Validation;

/// <summary>Checks the settings that the web page needs before it may be reached from other hosts.</summary>
internal static class WebChecks
{
    public static void Run(DcpConfig config, ConfigDraft draft)
    {
        if (config.Web is not { } web)
            return;
        var problems = draft.Problems;
        foreach (var address in web.ListenAddresses.Where(address => !WebConfig.IsLocal(address)))
        {
            if (web.Users.Count == 0 && !web.InsecureOptions.Contains(WebConfig.NoAuth))
                problems.Error(
                    web.At,
                    $"[web]: {address} is reachable from other hosts without authentication; add a user or token, or "
                        + $"set insecure = {WebConfig.NoAuth}"
                );
            if (!web.HasTls && !web.InsecureOptions.Contains(WebConfig.NoTls))
                problems.Error(
                    web.At,
                    $"[web]: {address} is reachable from other hosts without TLS; set tls_cert_file or insecure = "
                        + $"{WebConfig.NoTls}"
                );
        }

        if (web.TlsKeyFile.Length > 0 && !web.HasTls)
            problems.Error(web.At, "[web]: tls_key_file has no effect without tls_cert_file");
        foreach (var file in (ReadOnlySpan<string>)[web.TlsCertFile, web.TlsKeyFile])
        {
            if (file.Length > 0 && !Path.Exists(file))
                problems.Error(web.At, $"[web]: {file}: No such file or directory");
        }

        KeyFile.WarnIfTooPermissive(problems, web.At, web.TlsKeyFile, web.TlsCertFile);
        foreach (var user in web.Users.Where(user => !user.IsToken))
            CheckUser(user, config, problems);
    }

    private static void CheckUser(WebUser user, DcpConfig config, ProblemList problems)
    {
        if ((user.Secret ?? config.Secrets.Find(user.Name)) is not { IsEmpty: false } secret)
            problems.Add(
                // The file may be missing, or the user's line broken.
                string.IsNullOrEmpty(config.Pooler.AuthFile)
                    ? ProblemSeverity.Error
                    : ProblemSeverity.ErrorIfStrict,
                user.At,
                $"[web]: user {user.Name} has no password: add one after the role, or add the user to auth_file"
            );
        else if (user.Secret is not null && secret.Kind == SecretKind.Plain)
            problems.Note(
                user.At,
                $"[web]: the password of user {user.Name} is stored in plain text; hash it with 'dcp secret'"
            );
    }
}
