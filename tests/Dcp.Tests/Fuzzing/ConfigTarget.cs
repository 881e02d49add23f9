using System.Net;
using System.Reflection;
using System.Text;
using Dcp.Server.Config;
using Dcp.Server.Config.HaproxyImport;
using Dcp.Server.Config.Hba;
using Dcp.Server.Config.Ini;
using Dcp.Server.Config.Schema;
using Dcp.Server.Config.Secrets;
using Dcp.Tests.Conventions;

namespace Dcp.Tests.Fuzzing;

/// <summary>
/// The files that configure dcp, and the URL of <c>dcp serve</c>. Each gives a result, or problems with a text and a
/// line. The first byte selects the format.
/// </summary>
internal sealed class ConfigTarget : FuzzTarget
{
    private const string FileName = "fuzzed";
    private const int MaxSlashes = 200;
    private const string Tests = "tests/Dcp.Tests/Config/";

    private static readonly Format[] s_formats =
    [
        new(ReadIni, GetIniSeeds),
        new(ReadUserList, () => SourceLiterals.Read($"{Tests}UserListTests.cs")),
        new(ReadHba, () => SourceLiterals.Read($"{Tests}Hba/HbaRulesTests.cs")),
        new(ReadIdentMaps, () => SourceLiterals.Read($"{Tests}Hba/IdentMapsTests.cs")),
        new(ImportHaproxy, GetHaproxySeeds),
        new(ReadUrl, () => SourceLiterals.Read($"{Tests}Sources/").Where(text => text.Contains("://"))),
    ];

    private static readonly PropertyInfo[] s_properties = typeof(PoolerSettings).GetProperties();

    private static readonly HbaClient[] s_clients =
    [
        new(null, UsesTls: false, IsReplication: false, "app", "alice"),
        new(IPAddress.Parse("10.0.0.1"), UsesTls: true, IsReplication: false, "db", "bob"),
        new(IPAddress.Parse("2001:db8::1"), UsesTls: false, IsReplication: true, "", "alice"),
    ];

    public override IEnumerable<byte[]> GetSeeds() =>
        FuzzInput.AddRepetitions(
            from format in s_formats.Index()
            from text in format.Item.GetSeeds()
            select (byte[])[(byte)format.Index, .. Encoding.UTF8.GetBytes(text)]
        );

    public override IEnumerable<byte[]> GetWords() => SourceLiterals.ReadWords("src/Dcp.Server/Config/");

    /// <summary>Each unknown name is compared with all others, and a slash may begin a regular expression.</summary>
    private protected override long GetAllocationLimit(byte[] input) =>
        (8 << 20) + (30_000L * input.Length) + ((2L << 20) * input.Count((byte)'/'));

    private protected override byte[] Expand(byte[] input) => FuzzInput.RepeatMiddle(input);

    private protected override void Run(byte[] input)
    {
        if (input is not [var choice, .. var bytes])
            return;
        if (TextFile.Decode(bytes, FileName, out _, out var error) is not { } text)
        {
            Assert.NotEmpty(error);
            return;
        }

        // dcp reads the files that a text names, and a device can be endless, or be the fuzzer's own input.
        if (text.Contains("/dev", StringComparison.Ordinal) || text.Contains("/proc", StringComparison.Ordinal))
            return;
        // A regular expression takes milliseconds to compile, so thousands of them would look like a hang.
        if (text.Count('/') > MaxSlashes)
            return;
        var lineCount = text.Count('\n') + 1;
        foreach (var problem in s_formats[choice % s_formats.Length].Read(text))
        {
            Assert.NotEmpty(problem.Text);
            if (problem.File == FileName)
                Assert.InRange(problem.Line, 0, lineCount);
        }
    }

    private static IReadOnlyList<ConfigProblem> ReadIni(string text) => Check(ConfigLoader.LoadText(text, FileName));

    private static IReadOnlyList<ConfigProblem> ReadUrl(string text)
    {
        EnvironmentVariables variables = new([KeyValuePair.Create(EnvironmentVariables.UrlArgumentsVariable, text)]);
        return Check(ConfigLoader.Load(new ConfigSource(null, variables)));
    }

    /// <summary>SHOW CONFIG gives a setting's value in a form that means the same.</summary>
    private static IReadOnlyList<ConfigProblem> Check((DcpConfig? Config, IReadOnlyList<ConfigProblem> Problems) loaded)
    {
        var (config, problems) = loaded;
        Assert.Equal(HasErrors(problems), config is null);
        if (config is null)
            return problems;
        Assert.All(config.Databases.Values, database => Assert.NotEmpty(database.Targets));
        _ = ConfigFingerprint.DigestSettings(config);
        foreach (var setting in SettingsTable.All)
        {
            if (setting.HasSameValue(config.Pooler, SettingsTable.Defaults))
                continue;
            var shown = setting.Format(config.Pooler) ?? "";
            Assert.True(
                setting.Apply(config.Pooler, shown) is { } applied
                    && (setting.HasSameValue(config.Pooler, applied) || IsRoundedTime(config.Pooler, applied)),
                $"{setting.Name} = {shown} has another meaning"
            );
        }

        return problems;
    }

    /// <summary>Like PgBouncer, SHOW CONFIG rounds a time to six digits.</summary>
    private static bool IsRoundedTime(PoolerSettings exact, PoolerSettings shown) =>
        s_properties.Any(property =>
            (property.GetValue(exact), property.GetValue(shown)) is (TimeSpan time, TimeSpan rounded)
            && time != rounded
            && (time - rounded).Duration() <= time / 100_000
        );

    private static IReadOnlyList<ConfigProblem> ReadUserList(string text)
    {
        ProblemList problems = new();
        var users = UserList.Parse(text, FileName, problems);
        Assert.All(users.Names, name => Assert.NotNull(users.Find(name)));
        return problems.ToList();
    }

    private static IReadOnlyList<ConfigProblem> ReadHba(string text)
    {
        ProblemList problems = new();
        var rules = HbaRules.Parse(text, FileName, IdentMaps.Empty, name => name == "self" ? text : null, problems);
        foreach (var client in s_clients)
            _ = rules.Find(client);
        return problems.ToList();
    }

    private static IReadOnlyList<ConfigProblem> ReadIdentMaps(string text)
    {
        ProblemList problems = new();
        var firstMap = IdentMaps.Parse(text, FileName, problems).Find(text.Split(' ')[0]);
        _ = firstMap?.Allows(["alice", "bob@example.com"], "bob");
        return problems.ToList();
    }

    private static IReadOnlyList<ConfigProblem> ImportHaproxy(string text)
    {
        var (imported, problems) = HaproxyImporter.TranslateText(text, FileName);
        Assert.Equal(HasErrors(problems), imported is null);
        return problems;
    }

    private static bool HasErrors(IReadOnlyList<ConfigProblem> problems) =>
        problems.Any(problem => problem.Severity == ProblemSeverity.Error);

    /// <summary>The tests' files, their single lines in a section, the manual's examples, and each setting.</summary>
    private static IEnumerable<string> GetIniSeeds() =>
        SourceLiterals
            .Read(Tests)
            .Where(text => text.Contains(" = "))
            .Concat(GetExamples("ini"))
            .Concat(GetSettingLines())
            .Select(text =>
                text.StartsWith('[') ? text : $"[{(text.Contains("host=") ? "databases" : "pgbouncer")}]\n{text}"
            );

    /// <summary>Coverage does not lead the fuzzer from one setting's values to those of another.</summary>
    private static IEnumerable<string> GetSettingLines() =>
        from setting in SettingsTable.All
        from value in (string[])["3", "1500ms", "on"]
        where setting.Apply(SettingsTable.Defaults, value) is not null
        select $"{setting.Name} = {value}";

    private static IEnumerable<string> GetHaproxySeeds() =>
        SourceLiterals
            .Read($"{Tests}HaproxyImport/")
            .Select(text =>
                HaproxyFile.IsHaproxyText(text)
                    ? text
                    : $"listen db\n  mode tcp\n  bind :5432\n  server a 10.0.0.1:5432 check\n  {text}"
            );

    private static IEnumerable<string> GetExamples(string language) =>
        from page in Repository.Files
        where page.StartsWith("docs/", StringComparison.Ordinal) && page.EndsWith(".md", StringComparison.Ordinal)
        from block in Repository.Read(page).Split($"```{language}\n").Skip(1)
        select block.Split("```")[0];

    private sealed record Format(Func<string, IReadOnlyList<ConfigProblem>> Read, Func<IEnumerable<string>> GetSeeds);
}
