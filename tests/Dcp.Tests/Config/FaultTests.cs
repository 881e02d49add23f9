using System.Text;
using Dcp.Server.Config;

namespace Dcp.Tests.Config;

/// <summary>Configurations that refer to missing or invalid files: everything else must work.</summary>
public sealed class FaultTests : IDisposable
{
    private readonly TempFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    [Theory]
    [InlineData("")]
    [InlineData("auth_type = hba\nauth_hba_file = /nonexistent\n")]
    public void A_missing_file_of_users_or_rules_does_not_prevent_a_start(string extraSettings)
    {
        var path = WriteIni($"auth_file = /nonexistent\n{extraSettings}");

        var (config, problems) = ConfigLoader.Load(path);

        Assert.Equal(0, config?.Secrets.Count);
        Assert.Contains(problems, problem => problem is { Severity: ProblemSeverity.ErrorIfStrict, Line: 2 });
    }

    [Fact]
    public void With_strict_a_missing_file_prevents_the_start()
    {
        var (config, problems) = ConfigLoader.Load(WriteIni("auth_file = /nonexistent\nstrict = 1\n"));

        Assert.Null(config);
        Assert.Equal(ProblemSeverity.Error, Assert.Single(problems).Severity);
    }

    [Fact]
    public void Users_stay_when_their_file_is_removed_at_a_reload()
    {
        var userFile = _folder.Write("users.txt", "\"a\" \"1\"\n");
        var path = WriteIni($"auth_file = {userFile}\n");
        var (previousConfig, _) = ConfigLoader.Load(path);
        File.Delete(userFile);

        Assert.True(ConfigLoader.Load(path, previousConfig).Config?.Secrets.Contains("a"));
    }

    [Fact]
    public void Lines_that_are_not_UTF8_are_skipped_except_in_auth_file()
    {
        var userFile = _folder["users.txt"];
        File.WriteAllBytes(userFile, Encoding.Latin1.GetBytes("; Größe\n\"a\" \"1\"\n\"b\" \"ß\"\n\"c\" \"1\"\n"));
        var path = _folder["dcp.ini"];
        File.WriteAllBytes(
            path,
            Encoding.Latin1.GetBytes(
                $"; Größe\n[pgbouncer]\nauth_file = {userFile}\n[databases]\nx = host=h password=ß\ny = host=h\n"
            )
        );

        var (config, problems) = ConfigLoader.Load(path);

        Assert.NotNull(config);
        Assert.Equal(["a", "b", "c"], config.Secrets.Names.Order(StringComparer.Ordinal));
        Assert.Equal(["y"], config.Databases.Keys);
        Assert.Equal(
            [(path, 1, ProblemSeverity.Warning), (path, 5, ProblemSeverity.ErrorIfStrict)],
            problems.Select(problem => (problem.File, problem.Line, problem.Severity))
        );
    }

    [Fact]
    public void A_setting_that_is_not_UTF8_is_an_error()
    {
        var path = _folder["dcp.ini"];
        File.WriteAllBytes(path, Encoding.Latin1.GetBytes("[pgbouncer]\nlogfile = Größe\n"));

        Assert.Null(ConfigLoader.Load(path).Config);
    }

    [Fact]
    public void Invalid_UTF8_is_located_in_a_file_with_CRLF_line_ends()
    {
        var path = _folder["dcp.ini"];
        File.WriteAllBytes(path, Encoding.Latin1.GetBytes("\r\n[pgbouncer]\r\nlogfile = Größe\r\n"));

        Assert.Equal(3, Assert.Single(ConfigLoader.Load(path).Problems).Line);
    }

    private string WriteIni(string settings) =>
        _folder.Write("dcp.ini", $"[pgbouncer]\n{settings}[databases]\na = host=x\n");
}
