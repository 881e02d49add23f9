using Dcp.Server.Config;
using Dcp.Server.Config.Ini;

namespace Dcp.Tests.Config;

public sealed class IniReaderTests
{
    [Fact]
    public void Entries_come_with_section_and_line()
    {
        Assert.Equal(["a.x=1@2", "b.y=2@5", "a.z=3@7"], Read("[a]\nx = 1\n\n[b]\ny=2\n[a]\n\tz\t=\t3\r\n"));
    }

    [Fact]
    public void Comments_are_comments_at_the_start_of_a_line_only()
    {
        Assert.Equal(
            ["a.x=1 ; not a comment # neither@4"],
            Read("; one\n  # two\n[a]\nx = 1 ; not a comment # neither\n")
        );
    }

    [Theory]
    [InlineData("x=", "a.x=@2")]
    [InlineData("x = a = b", "a.x=a = b@2")]
    [InlineData("* = h", "a.*=h@2")]
    [InlineData("my-db.v2_x = h", "a.my-db.v2_x=h@2")]
    [InlineData("\"two words\" = h", "a.two words=h@2")]
    [InlineData("\"with \"\"quotes\"\"\"=h", "a.with \"quotes\"=h@2")]
    [InlineData("\"=\" = h", "a.==h@2")]
    public void Names_and_values_are_parsed(string line, string expected) =>
        Assert.Equal([expected], Read($"[a]\n{line}"));

    [Fact]
    public void A_setting_may_follow_a_section_header_on_the_same_line() =>
        Assert.Equal(["a.x=1@1", "b.y=2@2"], Read("[a] x = 1\n[b][b]   y=2\n[a] ; nothing\n"));

    [Theory]
    [InlineData("no equals sign", "t.ini:2: error: expected name = value")]
    [InlineData(
        "two words = x",
        "t.ini:2: error: expected name = value; double-quote names with characters other than letters, digits and _.-*"
    )]
    [InlineData(
        "naïve = x",
        "t.ini:2: error: expected name = value; double-quote names with characters other than letters, digits and _.-*"
    )]
    [InlineData("\"open = x", "t.ini:2: error: the name has no closing double quote")]
    [InlineData(
        "\"shut\" x = y",
        "t.ini:2: error: expected name = value; double-quote names with characters other than letters, digits and _.-*"
    )]
    [InlineData("= x", "t.ini:2: error: missing name before =")]
    [InlineData("\"\" = x", "t.ini:2: error: missing name before =")]
    [InlineData("[open", "t.ini:2: error: section header has no closing ]")]
    [InlineData("%include", "t.ini:2: error: %include requires a file name")]
    public void A_bad_line_is_reported_with_its_line(string line, string expected)
    {
        ProblemList problems = new();
        Read($"[a]\n{line}", problems);

        Assert.Equal(expected, Assert.Single(problems.ToList()).ToString());
    }

    [Fact]
    public void Reading_continues_behind_bad_lines()
    {
        ProblemList problems = new();

        Assert.Equal(["a.x=1@2", "a.y=2@4"], Read("[a]\nx=1\nbad\ny=2\n\"bad\nworse", problems));
        Assert.Equal([3, 5, 6], problems.ToList().Select(p => p.Line));
    }

    [Fact]
    public void A_bad_line_is_not_shown_for_it_may_be_a_secret()
    {
        ProblemList problems = new();
        Read("[a]\nhunter2 hunter2\nhunter2 = x = hunter2\n", problems);

        Assert.DoesNotContain("hunter2", string.Concat(problems.ToList()), StringComparison.Ordinal);
    }

    [Fact]
    public void Settings_outside_a_section_are_reported_once()
    {
        ProblemList problems = new();

        Assert.Equal(["a.z=3@4"], Read("x = 1\ny = 2\n[a]\nz = 3", problems));
        Assert.Equal(1, Assert.Single(problems.ToList()).Line);
    }

    [Fact]
    public void A_rejected_section_is_one_error_whatever_it_contains()
    {
        ProblemList problems = new();

        Assert.Equal(["a.z=3@5"], Read("[no way]\nserver one = x check\nnonsense\n[a]\nz = 3", problems));
        Assert.Equal("t.ini:1: error: refused: no way", Assert.Single(problems.ToList()).ToString());
    }

    [Fact]
    public void Includes_are_read_in_place_and_sections_carry_over_in_both_directions()
    {
        using TempFolder folder = new();
        var innerFile = folder.Write("inner.ini", "x = 1\n[b]\ny = 2\n");
        var outerFile = folder.Write("outer.ini", $"[a]\n%include {innerFile}\nz = 3\n");

        var (reader, problems) = ReadFile(outerFile);

        Assert.Empty(problems.ToList());
        Assert.Equal(
            [("a", "x", innerFile, 1), ("b", "y", innerFile, 3), ("b", "z", outerFile, 3)],
            reader.Entries.Select(e => (e.Section, e.Name, e.At.File, e.At.Line))
        );
        Assert.Equal([outerFile, innerFile], reader.Files);
    }

    [Fact]
    public void An_include_is_relative_to_the_working_directory()
    {
        using TempFolder folder = new();
        folder.Write("inner.ini", "x = 1\n");
        var relativePath = Path.GetRelativePath(Directory.GetCurrentDirectory(), folder["inner.ini"]);

        var (goodReader, _) = ReadFile(folder.Write("good.ini", $"[a]\n%include {relativePath}\n"));
        var (_, badProblems) = ReadFile(folder.Write("bad.ini", "[a]\n\n%include inner.ini\n"));

        Assert.Single(goodReader.Entries);
        Assert.Equal(
            $"{folder["bad.ini"]}:3: error: %include inner.ini: no such file",
            Assert.Single(badProblems.ToList()).ToString()
        );
    }

    [Fact]
    public void A_circular_include_is_reported_at_the_line_that_closes_the_cycle()
    {
        using TempFolder folder = new();
        var firstFile = folder.Write("one.ini", $"%include {folder["two.ini"]}\n");
        var secondFile = folder.Write("two.ini", $"\n%include {firstFile}\n");

        var (_, problems) = ReadFile(firstFile);

        var problem = Assert.Single(problems.ToList());
        Assert.Equal((secondFile, 2), (problem.File, problem.Line));
        Assert.Contains("circular include", problem.Text, StringComparison.Ordinal);
    }

    [Fact]
    public void The_same_file_may_be_included_twice()
    {
        using TempFolder folder = new();
        var innerFile = folder.Write("inner.ini", "x = 1\n");

        var (reader, problems) = ReadFile(
            folder.Write("outer.ini", $"[a]\n%include {innerFile}\n[b]\n%include {innerFile}\n")
        );

        Assert.Empty(problems.ToList());
        Assert.Equal(["a", "b"], reader.Entries.Select(e => e.Section));
    }

    [Fact]
    public void Includes_that_are_too_deep_or_too_many_end_in_an_error()
    {
        using TempFolder folder = new();
        for (var i = 0; i < 20; i++)
            folder.Write($"{i}.ini", $"%include {folder[$"{i + 1}.ini"]}\n%include {folder[$"{i + 1}.ini"]}\n");

        var (_, problems) = ReadFile(folder["0.ini"]);

        var reportedProblems = problems.ToList();
        Assert.Contains("more problems", reportedProblems[^1].Text, StringComparison.Ordinal);
        Assert.All(reportedProblems.SkipLast(1), p => Assert.Contains("deep", p.Text, StringComparison.Ordinal));
    }

    [Fact]
    public void Many_includes_of_many_files_are_bounded()
    {
        using TempFolder folder = new();
        string[] lines = [.. Enumerable.Range(0, 400).Select(i => $"%include {folder.Write($"{i}.ini", "")}")];

        var (reader, problems) = ReadFile(folder.Write("all.ini", string.Join('\n', lines)));

        Assert.Equal(IniReader.MaxFiles, reader.Files.Count);
        Assert.True(problems.HasErrors);
    }

    private static string[] Read(string text) => Read(text, new ProblemList(), mustBeClean: true);

    private static string[] Read(string text, ProblemList problems, bool mustBeClean = false)
    {
        IniReader reader = new(problems, ValidateSection);
        reader.ReadText(text, "t.ini");
        if (mustBeClean)
            Assert.Empty(problems.ToList());
        return [.. reader.Entries.Select(e => $"{e.Section}.{e.Name}={e.Value}@{e.At.Line}")];
    }

    private static (IniReader Reader, ProblemList Problems) ReadFile(string path)
    {
        ProblemList problems = new();
        IniReader reader = new(problems, ValidateSection);
        reader.ReadFile(path);
        return (reader, problems);
    }

    private static string? ValidateSection(string name) => name.Length == 1 ? null : $"refused: {name}";
}
