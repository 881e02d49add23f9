using Dcp.Server.Config.Hba;
using Dcp.Server.Config.Ini;
using Dcp.Server.Config.Schema;
using Dcp.Server.Config.Secrets;
using Dcp.Server.Config.Validation;

namespace Dcp.Server.Config;

/// <summary>
/// Turns a configuration file into a <see cref="DcpConfig"/>, and reports all problems, not only the first. Reads the
/// file, its includes and auth_file, and nothing else. Changes nothing. Any thread.
/// </summary>
public static class ConfigLoader
{
    /// <summary>Reads a file. The configuration is null exactly when a problem is an error.</summary>
    /// <param name="previous">The previous configuration, whose users and HBA rules are kept if their files cannot be
    /// read.</param>
    public static (DcpConfig? Config, IReadOnlyList<ConfigProblem> Problems) Load(
        string path,
        DcpConfig? previous = null
    ) => Load(new ConfigSource(path), new ConfigMemory(previous));

    /// <summary>Reads a file, variables, or both. Variables override the file.</summary>
    /// <param name="memory">For a reload, the running configuration and the free memory.</param>
    /// <exception cref="ConfigTooLargeException">That memory is too small.</exception>
    internal static (DcpConfig? Config, IReadOnlyList<ConfigProblem> Problems) Load(
        ConfigSource source,
        ConfigMemory? memory = null
    )
    {
        ProblemList problems = new();
        var variableEntries = source.Variables is null
            ? null
            : VariableConfig.Read(source.File, source.Variables, problems, source.IsForLoginCheck);
        // An invalid variable leaves its entry missing, so further checks would report misleading problems.
        if (problems.HasErrors)
            return (null, problems.ToList());
        IniReader reader = new(problems, Sections.Validate) { Memory = memory ?? new() };
        if (source.File is not null)
            reader.ReadFile(source.File);
        // A file that cannot be read has no other problems.
        return source.File is not null && reader.Files.Count == 0
            ? (null, problems.ToList())
            : BuildAndValidate(reader, problems, source.Name, variableEntries);
    }

    /// <summary>Reads a text as if it were in a file with this name.</summary>
    public static (DcpConfig? Config, IReadOnlyList<ConfigProblem> Problems) LoadText(string text, string file)
    {
        ProblemList problems = new();
        IniReader reader = new(problems, Sections.Validate);
        reader.ReadText(text, file);
        return BuildAndValidate(reader, problems, file);
    }

    /// <summary>
    /// Reads the settings of a running pooler's file for a program that wants to connect to it, from any working
    /// directory and as any user. The files named in the settings are not read, and a relative %include may also be
    /// next to the file. Null if errors leave the address unknown, because the default may be another pooler's.
    /// </summary>
    internal static (PoolerSettings? Settings, IReadOnlyList<ConfigProblem> Problems) LoadSettings(ConfigSource source)
    {
        ProblemList problems = new();
        IniReader reader = new(problems, Sections.Validate) { FallbackDirectory = Path.GetDirectoryName(source.File) };
        if (source.File is not null)
            reader.ReadFile(source.File);
        var variableEntries = source.Variables is null
            ? []
            : VariableConfig.Read(source.File, source.Variables, problems).All;
        ConfigDraft draft = new(source.Name, problems);
        var entries = reader.Entries.Concat(variableEntries).Where(entry => entry.Section == Sections.Pooler).ToList();
        foreach (var entry in entries)
            draft.Add(entry);
        var allProblems = problems.ToList(reader.Files);
        var addressLines = entries
            .Where(entry => entry.Name is "listen_port" or "unix_socket_dir")
            .Select(entry => entry.At);
        var isAddressUnknown = allProblems.Any(problem =>
            problem.Severity == ProblemSeverity.Error
            && (entries.Count == 0 || addressLines.Contains(new Position(problem.File, problem.Line)))
        );
        return (isAddressUnknown ? null : ImageSocket.WithUsableDirectory(draft.Pooler, source.Variables), allProblems);
    }

    /// <summary>
    /// Reads only [cluster] and the settings that Pacemaker's configuration depends on, so the files that others name
    /// need not exist. Null exactly when a problem is an error.
    /// </summary>
    /// <param name="findContent">See <see cref="IniReader.FindContent"/>.</param>
    internal static (DcpConfig? Config, IReadOnlyList<ConfigProblem> Problems) LoadCluster(
        string path,
        Func<string, byte[]?>? findContent = null
    )
    {
        ProblemList problems = new();
        IniReader reader = new(problems, Sections.Validate) { FindContent = findContent };
        reader.ReadFile(path);
        ConfigDraft draft = new(path, problems);
        foreach (var entry in reader.Entries)
        {
            if (
                entry
                is { Section: Sections.Cluster }
                    or { Section: Sections.Pooler, Name: "listen_port" or "shutdown_notice" or "shutdown_timeout" }
            )
                draft.Add(entry);
        }

        return (problems.HasErrors ? null : draft.Build(UserList.Empty, reader.Files), problems.ToList(reader.Files));
    }

    /// <summary>The configuration after a reload: settings that need a restart keep their value and origin.</summary>
    internal static DcpConfig MergeReloaded(DcpConfig running, DcpConfig loaded)
    {
        Dictionary<string, Position> positions = new(loaded.SettingPositions, StringComparer.Ordinal);
        foreach (var setting in SettingsTable.FindPendingRestart(running.Pooler, loaded.Pooler))
        {
            positions.Remove(setting.Name);
            if (running.SettingPositions.TryGetValue(setting.Name, out var position))
                positions[setting.Name] = position;
        }

        return loaded with
        {
            Pooler = SettingsTable.MergeReloaded(running.Pooler, loaded.Pooler),
            SettingPositions = positions,
        };
    }

    /// <summary>
    /// Returns the configuration with changed settings. Reads the files of users and rules if their names have changed.
    /// If a file cannot be read, this is reported and the old content is kept.
    /// </summary>
    internal static DcpConfig WithSettings(
        DcpConfig config,
        PoolerSettings settings,
        ProblemList problems,
        ConfigMemory memory
    )
    {
        var oldSettings = config.Pooler;
        Position position = new(settings.ConfFile ?? "", 0);
        Dictionary<string, Position> positions = new(config.SettingPositions, StringComparer.Ordinal);
        // A value that has only followed `defaults` is still a default.
        foreach (var setting in SettingsTable.FindDifferences(oldSettings, settings))
        {
            if (setting.PgBouncerDefaultText is null || settings.ExplicitNames.Contains(setting.Name))
                positions[setting.Name] = new Position("SET", 0);
        }

        var newConfig = config with { Pooler = settings, SettingPositions = positions };
        if (settings.AuthFile != oldSettings.AuthFile && !string.IsNullOrEmpty(settings.AuthFile))
        {
            var (users, faults) = problems.Track(() =>
                UserList.Read(settings.AuthFile, problems, position, ProblemSeverity.Error, memory)
            );
            newConfig = newConfig with
            {
                Secrets = users?.Union(config.EnvironmentUsers) ?? config.Secrets,
                UserListFaults = faults,
            };
        }

        if (settings.AuthHbaFile != oldSettings.AuthHbaFile || settings.AuthIdentFile != oldSettings.AuthIdentFile)
        {
            var (rules, faults) = problems.Track(() => HbaFiles.Read(settings, problems, _ => position, memory));
            newConfig = newConfig with { Hba = rules ?? config.Hba, HbaFaults = faults };
        }

        return newConfig with
        {
            // Only some files were read, and their old share of the size is not known.
            Size = new(
                Math.Max(config.Size.Kept, memory.Size.Kept),
                Math.Max(config.Size.Rebuilt, memory.Size.Rebuilt)
            ),
            HasNoUsers = GlobalChecks.HasNoUsers(newConfig),
            IgnoredRevocations = RevocationLists.Check(newConfig, new ProblemList()),
        };
    }

    private static (DcpConfig?, IReadOnlyList<ConfigProblem>) BuildAndValidate(
        IniReader reader,
        ProblemList problems,
        string path,
        VariableEntries? variableEntries = null
    )
    {
        var (memory, previous) = (reader.Memory, reader.Memory.Running);
        ConfigDraft draft = new(path, problems);
        foreach (var (section, position) in reader.Sections)
            draft.BeginSection(section, position);
        foreach (var entry in reader.Entries)
            draft.Add(entry);
        foreach (var entry in variableEntries?.All ?? [])
        {
            draft.BeginSection(entry.Section, entry.At);
            draft.Add(entry);
        }

        if (reader.Entries.Count == 0 && variableEntries?.All.Any() != true && !problems.HasErrors)
        {
            problems.Error(
                draft.FilePosition,
                "the file contains no settings; add [databases] and [pgbouncer] sections"
            );
            return (null, problems.ToList(reader.Files));
        }

        if (draft.Pooler.Strict)
            problems.MakeStrict();
        var variableUsers = variableEntries?.Users ?? UserList.Empty;
        var (fileUsers, userListFaults) = problems.Track(() => LoadSecrets(draft, variableUsers, memory));
        var (hba, hbaFaults) = problems.Track(() => HbaFiles.Read(draft.Pooler, problems, draft.GetPosition, memory));
        var secrets = (fileUsers ?? previous?.Secrets ?? UserList.Empty).Union(variableUsers);
        var config = draft.Build(secrets, [.. reader.Files, .. variableEntries?.Files ?? []]) with
        {
            EnvironmentUsers = variableUsers,
            IsInContainer = variableEntries?.Variables.IsInContainer == true,
            ReplacesPgBouncerImage = variableEntries?.ReplacesPgBouncerImage == true,
            Hba = hba ?? previous?.Hba ?? HbaRules.Empty,
            UserListFaults = userListFaults,
            HbaFaults = hbaFaults,
            Size = memory.Size,
        };
        config = config with { Pooler = ImageSocket.WithUsableDirectory(config.Pooler, variableEntries?.Variables) };
        // In a container, a mounted file often belongs to another user.
        var isAuthFileUnreadable = config.IsInContainer && fileUsers is null && Path.Exists(draft.Pooler.AuthFile);
        config = config with { HasNoUsers = GlobalChecks.HasNoUsers(config, canRunAuthQuery: !isAuthFileUnreadable) };
        GlobalChecks.Run(config, draft);
        TlsChecks.Run(config, draft);
        config = config with { IgnoredRevocations = RevocationLists.Check(config, problems) };
        EntryChecks.Run(config, draft);
        FrontendChecks.Run(config, draft);
        AddressChecks.Run(config, draft.Problems);
        WebChecks.Run(config, draft);
        PeerChecks.Run(config, draft);
        if (variableEntries is not null && reader.Files.Count == 0)
            RequireUsers(config, draft);
        return (problems.HasErrors ? null : config, problems.ToList(reader.Files));
    }

    private static bool IsMissingInImage(string path) => ImageFiles.IsUserList(path) && !Path.Exists(path);

    /// <summary>Null if there is a file that cannot be read.</summary>
    private static UserList? LoadSecrets(ConfigDraft draft, UserList variableUsers, ConfigMemory memory)
    {
        var path = draft.Pooler.AuthFile;
        // PgBouncer's images create the file for the users of their variables.
        if (string.IsNullOrEmpty(path) || (variableUsers.Count > 0 && IsMissingInImage(path)))
            return UserList.Empty;
        // With auth_type any, the file is only needed for passwords of forced users, and PgBouncer starts without it.
        var unreadableSeverity =
            draft.Pooler.AuthType == AuthType.Any ? ProblemSeverity.Warning : ProblemSeverity.ErrorIfStrict;
        return UserList.Read(path, draft.Problems, draft.GetPosition("auth_file"), unreadableSeverity, memory);
    }

    /// <summary>
    /// Refuses a configuration from variables that can serve no client. For a file this is a warning, because it can be
    /// corrected while dcp runs.
    /// </summary>
    private static void RequireUsers(DcpConfig config, ConfigDraft draft)
    {
        if (config.HasNoUsers && string.IsNullOrEmpty(config.Pooler.AuthFile) && !draft.Problems.HasErrors)
            draft.Problems.Error(
                draft.FilePosition,
                $"no user can log in: specify a user and password, as in {DatabaseUrl.ExpectedFormat}, or set "
                    + $"DCP_USERLIST. If the database needs no password, {UrlUsers.NoPasswordAdvice}"
            );
    }
}
