using System.Runtime.Versioning;
using CsCheck;
using Dcp.Client;

namespace Dcp.Tests.Workload;

[SupportedOSPlatform("linux")]
public sealed class PasswordFileTests : IDisposable
{
    private readonly string _directory = Directory.CreateTempSubdirectory("dcp-test-pgpass-").FullName;
    private readonly List<string> _warnings = [];

    public void Dispose() => Directory.Delete(_directory, recursive: true);

    [Theory]
    [InlineData("h:6432:d:u:secret", "secret")]
    [InlineData("*:*:*:*:secret", "secret")]
    [InlineData("h:*:d:*:secret", "secret")]
    [InlineData("h:6432:d:other:no", null)]
    [InlineData("h:643:d:u:no", null)]
    [InlineData("h:64321:d:u:no", null)]
    [InlineData("h:6432:d:u*:no", null)]
    [InlineData("h:6432:d:u", null)]
    [InlineData("h:6432:d:u:", "")]
    [InlineData(@"h:6432:d:u:a\:b\\c\d", @"a:b\cd")]
    [InlineData(@"h:6432:d:u:a\", @"a\")]
    [InlineData("h:6432:d:u:secret:and more", "secret")]
    [InlineData(@"\h:6432:d:\u:secret", "secret")]
    [InlineData(@"\*:*:*:*:no", null)]
    [InlineData(@"h:6432:d:u\", null)]
    [InlineData(" h:6432:d:u:no", null)]
    [InlineData("#h:6432:d:u:no", null)]
    [InlineData("", null)]
    [InlineData("H:6432:d:u:no", null)]
    public void A_line_is_read_as_libpq_reads_it(string line, string? password) =>
        Assert.Equal(password, PasswordFile.Find([line], "h", 6432, "d", "u"));

    [Fact]
    public void The_first_matching_line_wins() =>
        Assert.Equal(
            "second",
            PasswordFile.Find(
                ["# h:*:*:*:comment", "x:*:*:*:first", "h:*:*:*:second", "h:6432:d:u:third"],
                "h",
                6432,
                "d",
                "u"
            )
        );

    [Theory]
    [InlineData("/tmp")]
    [InlineData("/var/run/postgresql")]
    public void A_default_socket_directory_matches_localhost(string host) =>
        Assert.Equal("secret", PasswordFile.Find(["localhost:*:*:*:secret"], host, 6432, "d", "u"));

    [Fact]
    public void Any_other_socket_matches_by_its_directory() =>
        Assert.Equal(
            "secret",
            PasswordFile.Find(["localhost:*:*:*:no", "/run/dcp:*:*:*:secret"], "/run/dcp", 6432, "d", "u")
        );

    [Fact]
    public void Entries_with_escaped_characters_are_found() =>
        Gen.Select(Gen.String[Gen.Char[@" *:\#abü"], 1, 8], Gen.String[Gen.Char[@" *:\#abü"], 1, 8])
            .Seeded()
            .Sample(
                (host, password) =>
                    PasswordFile.Find([$"{Escape(host)}:*:d:*:{Escape(password)}"], host, 6432, "d", "u") == password
            );

    [Fact]
    public void A_file_that_others_may_read_is_not_trusted()
    {
        var path = WritePasswordFile("*:*:*:*:secret");
        Assert.Equal("secret", Find(path));
        Assert.Empty(_warnings);

        File.SetUnixFileMode(path, UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.GroupRead);
        Assert.Null(Find(path));
        Assert.Equal(
            [$"password file \"{path}\" has group or world access; permissions should be u=rw (0600) or less"],
            _warnings
        );
    }

    [Fact]
    public void A_missing_file_is_ignored_and_a_directory_causes_a_warning()
    {
        Assert.Null(Find(Path.Combine(_directory, "none")));
        Assert.Empty(_warnings);

        Assert.Null(Find(_directory));
        Assert.Equal([$"password file \"{_directory}\" is not a plain file"], _warnings);
    }

    private string? Find(string path) => PasswordFile.Find(path, "h", 6432, "d", "u", _warnings.Add);

    private string WritePasswordFile(string text)
    {
        var path = Path.Combine(_directory, "pgpass");
        File.WriteAllText(path, text);
        File.SetUnixFileMode(path, UnixFileMode.UserRead | UnixFileMode.UserWrite);
        return path;
    }

    private static string Escape(string text) => string.Concat(text.Select(c => $"\\{c}"));
}
