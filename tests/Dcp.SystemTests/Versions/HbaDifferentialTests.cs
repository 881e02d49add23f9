using Dcp.SystemTests.Support;
using Npgsql;

namespace Dcp.SystemTests.Versions;

/// <summary>
/// PostgreSQL and dcp read the same generated HBA files. Each client gets the same verdict from both, or dcp reports
/// the file.
/// </summary>
public sealed class HbaDifferentialTests
{
    private const int FileCount = 60;
    private const string AdminRule = $"host all {Users.Admin} all trust";
    private const string Backend = "backend";

    private static readonly string[] s_users = ["anna", "tmp_17", "all", "+staff"];
    private static readonly string[] s_databases = ["anna", "shop", "sameuser"];

    private static readonly string[] s_commonWords =
    [
        "anna",
        "tmp_17",
        "shop",
        "all",
        "\"all\"",
        "sameuser",
        "\"sameuser\"",
        "replication",
        "\"+staff\"",
        "\"@lists/a\"",
        "/^a",
        "\"/^(anna|shop)$\"",
        @"/^tmp_\d+$",
        "/(?i)^ANNA",
        "/^[^]a-r]",
    ];

    /// <summary>dcp cannot match these as PostgreSQL does.</summary>
    private static readonly string[] s_rareWords =
    [
        "+staff",
        "samerole",
        "/^tmp_[[:digit:]]+$",
        @"/\banna",
        @"/\manna",
    ];

    [Fact]
    public async Task A_rule_matches_as_in_PostgreSQL_or_is_reported()
    {
        var version = PostgresVersions.Selected.Max(row => row.Data);
        Assert.SkipWhen(version < 16, "Patterns and includes need PostgreSQL 16.");
        using SharedTempDirectory files = new();
        await using var server = await PostgresServer.StartAsync(
            new() { ProgramDirectory = PostgresVersions.GetProgramDirectory(version), Databases = s_databases }
        );
        await using var admin = await server.ConnectAsync("postgres", Users.Admin);
        await admin.ExecuteAsync(string.Concat(s_users.Select(user => $"create role \"{user}\" login;")));
        await admin.ExecuteAsync($"create role staff role tmp_17; create role {Backend} login");
        string[] mainFile = [AdminRule, $"host all {Backend} all trust", $"include {files["rules"]}"];
        await File.WriteAllLinesAsync(files["hba"], mainFile, TestContext.Current.CancellationToken);
        var config = PoolerConfig.For(server, ("auth_type", "hba"), ("auth_hba_file", files["hba"]));
        config.Databases["*"] += $" user={Backend}";
        foreach (var user in s_users.Append(Backend))
            config.Userlist[user] = Users.Password;
        WriteFiles(files, new(0));
        await using var pooler = await DcpProcess.StartAsync(config);

        var comparedCount = 0;
        for (var seed = 0; seed < FileCount; seed++)
        {
            var (text, isCommon) = WriteFiles(files, new(seed));
            await server.SetHbaAsync(mainFile);
            Assert.Null(await admin.ScalarAsync("select error from pg_hba_file_rules where error is not null"));

            // A file with a skipped rejection is refused.
            if ((await pooler.ConsoleAsync("RELOAD")).ExitCode != 0)
            {
                Assert.False(isCommon, text);
                Assert.Contains("error: line ", await CheckAsync(config), StringComparison.Ordinal);
                continue;
            }

            var (expected, actual) = (await GetAdmittedAsync(server.Port), await GetAdmittedAsync(pooler.Port));
            if (isCommon)
                comparedCount++;
            else if (expected != actual)
                Assert.Contains("warning: line ", await CheckAsync(config), StringComparison.Ordinal);
            Assert.True(expected == actual || !isCommon, $"Seed {seed} admits {actual} instead of {expected}:\n{text}");
        }

        Assert.InRange(comparedCount, FileCount / 2, FileCount - 1);
    }

    /// <summary>Returns all texts, and whether they have only words that dcp supports.</summary>
    private static (string Text, bool IsCommon) WriteFiles(SharedTempDirectory files, Random random)
    {
        var isCommon = random.Next(3) > 0;
        var words = isCommon ? s_commonWords : [.. s_commonWords, .. s_rareWords];
        Dictionary<string, string> texts = new()
        {
            ["lists/c"] = MakeList("\n"),
            ["lists/b"] = MakeList(" ", "@c"),
            ["lists/a"] = MakeList(",\r\n", "@b", "@../lists/c"),
            ["more/1.conf"] = MakeRules("../lists"),
            ["optional"] = MakeRules("lists"),
            ["rules"] = string.Join(
                '\n',
                random.GetItems(
                    [MakeRules("lists"), "include_dir more", "include_if_exists optional", "include_if_exists gone"],
                    3
                )
            ),
        };
        texts["rules"] += random.Next(2) == 0 ? "\nhost all all all trust" : "";
        foreach (var (name, text) in texts)
        {
            Directory.CreateDirectory(Path.GetDirectoryName(files[name])!);
            File.WriteAllText(files[name], $"{text}\n");
        }

        return (string.Join('\n', texts.Select(file => $"== {file.Key}\n{file.Value}")), isCommon);

        string MakeList(string separator, params string[] lists) =>
            string.Join(
                separator,
                random.GetItems([.. words, .. lists, .. lists, .. lists, .. lists], random.Next(1, 4))
            );

        string MakeRules(string folder) =>
            string.Join(
                '\n',
                Enumerable
                    .Range(0, random.Next(1, 4))
                    .Select(_ =>
                        $"host {MakeList(",", $"@{folder}/a", $"@{folder}/b")} {MakeList(",", $"@{folder}/a", $"@{folder}/c")} all {(random.Next(2) == 0 ? "trust" : "reject")}"
                    )
            );
    }

    private static async Task<string> CheckAsync(PoolerConfig config)
    {
        var check = await CheckRun.RunAsync(config);
        return check.Output + check.Error;
    }

    private static async Task<string> GetAdmittedAsync(int port)
    {
        var logins = from database in s_databases from user in s_users select TryLogInAsync(port, database, user);
        return string.Concat(await Task.WhenAll(logins));
    }

    private static async Task<string> TryLogInAsync(int port, string database, string user)
    {
        try
        {
            await using var client = await Connections.OpenAsync(port, database, user);
            return $"({database} {user})";
        }
        catch (PostgresException error) when (error.SqlState == PostgresErrorCodes.InvalidAuthorizationSpecification)
        {
            return "";
        }
    }
}
