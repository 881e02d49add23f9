namespace Dcp.Server.Config;

/// <summary>Reads the environment: first the variables of one image of PgBouncer, if any, then dcp's own.</summary>
internal static class VariableConfig
{
    /// <param name="file">The configuration file that the variables add to; null for none.</param>
    internal static VariableEntries Read(string? file, EnvironmentVariables variables, ProblemList problems)
    {
        VariableEntries entries = new(variables, problems);
        var mayBeForeign = variables.IsInContainer && !OwnVariables.NameDatabase(variables);
        if (file is null && !mayBeForeign)
            OwnVariables.SetDefaults(entries);
        else if (file is null && BitnamiVariables.NameDatabase(variables))
            BitnamiVariables.Read(entries);
        else if (file is null)
            EdoburuVariables.Read(entries);
        else if (mayBeForeign && ImageFiles.IsPgBouncers(file, variables))
            ReadForeignUsers(entries);
        OwnVariables.Read(entries, mayUseCommonUrl: file is null && !variables.IsInContainer);
        if (variables.IsInContainer && !problems.HasErrors)
            IgnoredVariables.Report(entries, file);
        return entries;
    }

    private static void ReadForeignUsers(VariableEntries entries)
    {
        if (BitnamiVariables.NameDatabase(entries.Variables))
            BitnamiVariables.ReadUsers(entries);
        else
            EdoburuVariables.ReadUsers(entries);
    }
}
