namespace Dcp.Server.Config;

/// <summary>Reads the environment: first the variables of one image of PgBouncer, if any, then dcp's own.</summary>
internal static class VariableConfig
{
    /// <param name="file">The configuration file that the variables add to; null for none.</param>
    internal static VariableEntries Read(
        string? file,
        EnvironmentVariables variables,
        ProblemList problems,
        bool isForLoginCheck = false
    )
    {
        var mayUseImageVariables = variables.IsInContainer && !DcpVariables.SpecifiesDatabase(variables);
        VariableEntries entries = new(variables, problems)
        {
            HasFile = file is not null,
            IsForLoginCheck = isForLoginCheck,
            ReplacesPgBouncerImage = mayUseImageVariables && Path.GetFileName(file) is null or "pgbouncer.ini",
        };
        if (file is null && !mayUseImageVariables)
            DcpVariables.SetDefaults(entries);
        else if (file is null && BitnamiVariables.SpecifiesDatabase(variables))
            BitnamiVariables.Read(entries);
        else if (file is null)
            EdoburuVariables.Read(entries);
        else if (mayUseImageVariables && ImageFiles.IsPgBouncerConfig(file, variables))
            ReadImageUsers(entries);
        DcpVariables.Read(entries, mayUseCommonUrl: file is null && !variables.IsInContainer);
        if (variables.IsInContainer && !problems.HasErrors)
            IgnoredVariables.Report(entries, file);
        return entries;
    }

    private static void ReadImageUsers(VariableEntries entries)
    {
        if (BitnamiVariables.SpecifiesDatabase(entries.Variables))
            BitnamiVariables.ReadUsers(entries);
        else
            EdoburuVariables.ReadUsers(entries);
    }
}
