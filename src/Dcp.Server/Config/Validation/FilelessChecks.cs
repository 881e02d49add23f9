namespace Dcp.Server.Config.Validation;

/// <summary>
/// Refuses a configuration from variables that can serve no client. For a file these are warnings, because it can be
/// corrected while dcp runs.
/// </summary>
internal static class FilelessChecks
{
    public static void Run(DcpConfig config, ConfigDraft draft)
    {
        if (config.HasNoUsers && string.IsNullOrEmpty(config.Pooler.AuthFile) && !draft.Problems.HasErrors)
            draft.Problems.Error(
                draft.FilePosition,
                $"no user can log in: specify a user and password, as in {DatabaseUrl.ExpectedFormat}, or set DCP_USERLIST"
            );
    }
}
