namespace Dcp.Server.Config.Hba;

/// <summary>
/// The rules of auth_hba_file in order. The first one that matches a client decides. The syntax is PostgreSQL's
/// (https://www.postgresql.org/docs/current/auth-pg-hba-conf.html), as far as PgBouncer supports it. Immutable.
/// </summary>
public sealed class HbaRules
{
    private readonly List<HbaRule> _rules = [];

    private HbaRules() { }

    public static HbaRules Empty { get; } = new();

    public int Count => _rules.Count;

    /// <summary>The rules that allow users that auth_file does not have: another service checks them.</summary>
    internal IReadOnlyList<HbaRule> ExternalRules =>
        field ??= _rules.FindAll(rule => rule.Method is HbaMethod.Ldap or HbaMethod.Pam or HbaMethod.Gss);

    internal bool HasExternalMethods => ExternalRules.Count > 0;

    internal bool HasPassthrough => _rules.Exists(rule => rule.Method == HbaMethod.Passthrough);

    internal bool HasTrust => _rules.Exists(rule => rule.Method == HbaMethod.Trust);

    /// <summary>Some rule lets clients in without a secret: at a Unix socket, or else over TCP.</summary>
    internal bool AllowsPasswordless(bool isUnix) =>
        _rules.Exists(rule =>
            rule.Method is HbaMethod.Trust or HbaMethod.Peer
            && (rule.ConnectionType == HbaConnectionType.Local) == isUnix
        );

    internal IEnumerable<HbaNames> NameLists => _rules.SelectMany(rule => (HbaNames[])[rule.Databases, rule.Users]);

    /// <summary>The files and directories that were read.</summary>
    internal IReadOnlyList<string> Files { get; set; } = [];

    /// <summary>The warnings about lines that are not in effect, or only in part.</summary>
    internal IReadOnlyList<ConfigProblem> SkippedLines { get; private set; } = [];

    /// <summary>The rule for a client. Null if none matches; the client is then refused.</summary>
    internal HbaRule? Find(in HbaClient client)
    {
        foreach (var rule in _rules)
        {
            if (rule.Matches(client))
                return rule;
        }

        return null;
    }

    /// <summary>Reads the text of a file. An invalid line is reported and ignored, as in PgBouncer.</summary>
    /// <param name="readFile">Returns the text of a named file (<c>include</c>, <c>@file</c>), or null.</param>
    /// <param name="listFolder">Returns the files in a directory (<c>include_dir</c>), or null.</param>
    /// <param name="isMissing">A file that cannot be read does not exist (<c>include_if_exists</c>).</param>
    internal static HbaRules Parse(
        string text,
        string file,
        IdentMaps maps,
        Func<string, string?> readFile,
        ProblemList problems,
        Func<string, IReadOnlyList<string>?>? listFolder = null,
        Predicate<string>? isMissing = null,
        ConfigMemory? memory = null,
        bool enforcesRejections = false
    )
    {
        HbaRules rules = new();
        HbaReader reader = new(
            maps,
            readFile,
            listFolder ?? (_ => null),
            isMissing ?? (_ => true),
            problems,
            rules._rules,
            memory ?? new()
        );
        reader.Read(text, file, "", 0);
        rules.SkippedLines = reader.ReportSkippedLines(enforcesRejections);
        return rules;
    }
}
