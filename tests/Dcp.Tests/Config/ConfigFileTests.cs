using System.Runtime.Versioning;
using Dcp.Server.Config;

namespace Dcp.Tests.Config;

public sealed class ConfigFileTests
{
    [Fact]
    public void A_missing_file_is_one_error() =>
        Assert.Equal("/nonexistent/x.ini: error: no such file", LoadSingleProblem("/nonexistent/x.ini"));

    [Fact]
    public void A_directory_is_one_error() =>
        Assert.Equal("/tmp: error: is a directory, not a file", LoadSingleProblem("/tmp"));

    [Fact]
    public void A_file_that_fails_to_read_is_one_error() =>
        Assert.StartsWith(
            "/proc/self/mem: error: cannot be read: ",
            LoadSingleProblem("/proc/self/mem"),
            StringComparison.Ordinal
        );

    [Fact]
    [SupportedOSPlatform("linux")]
    public void A_file_without_permission_is_one_error()
    {
        Assert.SkipWhen(Environment.IsPrivilegedProcess, "root may read every file");
        using TempFolder folder = new();
        var path = folder.Write("x.ini", "");
        File.SetUnixFileMode(path, UnixFileMode.None);

        Assert.Equal($"{path}: error: cannot be read: permission denied", LoadSingleProblem(path));
    }

    [Fact]
    public void A_huge_file_is_rejected_without_being_read()
    {
        using TempFolder folder = new();
        using (var huge = File.Create(folder["huge.ini"]))
            huge.SetLength(100 << 20);
        var allocatedBefore = GC.GetAllocatedBytesForCurrentThread();

        Assert.Equal($"{folder["huge.ini"]}: error: larger than 16 MB", LoadSingleProblem(folder["huge.ini"]));
        Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - allocatedBefore, 0, 1 << 20);
    }

    [Fact]
    public void A_file_without_a_length_is_read_up_to_the_limit() =>
        Assert.Equal("/dev/zero: error: larger than 16 MB", LoadSingleProblem("/dev/zero"));

    [Fact]
    public void A_binary_file_is_one_error_with_its_line()
    {
        using TempFolder folder = new();
        File.WriteAllBytes(folder["zero"], [.. "[pgbouncer]\nx"u8, 0, 1, 2]);
        File.WriteAllText(folder["utf16"], "[pgbouncer]\n", System.Text.Encoding.Unicode);
        File.WriteAllBytes(folder["latin1"], [.. "[pgbouncer]\n\nx = "u8, 0xE9, (byte)'\n']);

        Assert.Equal(
            $"{folder["zero"]}:2: error: not a text file: it contains a NUL byte; if it is UTF-16, save it as UTF-8",
            LoadSingleProblem(folder["zero"])
        );
        Assert.Equal(
            $"{folder["utf16"]}:1: error: not a text file: it contains a NUL byte; if it is UTF-16, save it as UTF-8",
            LoadSingleProblem(folder["utf16"])
        );
        Assert.Contains(
            $"{folder["latin1"]}:3: error: not a text file: invalid UTF-8",
            ConfigLoader.Load(folder["latin1"]).Problems.Select(problem => problem.ToString())
        );
    }

    [Fact]
    public void Lines_that_end_with_CR_only_are_refused_instead_of_read_as_one()
    {
        using TempFolder folder = new();
        var file = folder.Write("mac.ini", "; a comment\r[pgbouncer]\r");

        Assert.Equal(
            $"{file}:1: error: the lines end with CR only; save the file with LF or CRLF",
            LoadSingleProblem(file)
        );
    }

    [Fact]
    public void A_byte_order_mark_does_no_harm()
    {
        using TempFolder folder = new();
        File.WriteAllBytes(
            folder["bom.ini"],
            [0xEF, 0xBB, 0xBF, .. "[pgbouncer]\nauth_type=any\n[databases]\na=host=x user=u\n"u8]
        );

        var (config, problems) = ConfigLoader.Load(folder["bom.ini"]);

        Assert.Empty(problems);
        Assert.Equal([folder["bom.ini"]], config!.Files);
    }

    [Fact]
    public void Problems_in_included_files_and_in_auth_file_name_their_own_file()
    {
        using TempFolder folder = new();
        var usersFile = folder.Write("users.txt", "\"a\" \"b\"\nbroken\n");
        var innerFile = folder.Write("inner.ini", "[databases]\na = pool=1\n");
        var outerFile = folder.Write(
            "outer.ini",
            $"[pgbouncer]\nauth_file = {usersFile}\nnothing = 1\n%include {innerFile}\n"
        );

        var (config, problems) = ConfigLoader.Load(outerFile);

        Assert.Null(config);
        Assert.Equal(
            [(outerFile, 3), (innerFile, 2), (usersFile, 2)],
            problems.Where(p => p.Severity >= ProblemSeverity.ErrorIfStrict).Select(p => (p.File, p.Line))
        );
    }

    private static string LoadSingleProblem(string path)
    {
        var (config, problems) = ConfigLoader.Load(path);
        Assert.Null(config);
        return Assert.Single(problems).ToString();
    }
}
