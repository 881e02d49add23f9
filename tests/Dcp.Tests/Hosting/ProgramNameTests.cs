using Dcp.Cli.Commands;
using Dcp.Server.Hosting;

namespace Dcp.Tests.Hosting;

public sealed class ProgramNameTests : IDisposable
{
    private readonly string _directory = Directory.CreateTempSubdirectory("dcp-name-").FullName;

    private string ProgramPath => Path.Combine(_directory, "bin", "dcp");

    public ProgramNameTests()
    {
        Directory.CreateDirectory(Path.Combine(_directory, "bin"));
        Directory.CreateDirectory(Path.Combine(_directory, "other"));
        Directory.CreateSymbolicLink(Path.Combine(_directory, "sbin"), Path.Combine(_directory, "bin"));
        File.WriteAllText(ProgramPath, "");
        File.CreateSymbolicLink(Path.Combine(_directory, "bin", "pgbouncer"), ProgramPath);
        File.WriteAllText(Path.Combine(_directory, "other", "pgbouncer"), "");
    }

    public void Dispose() => Directory.Delete(_directory, recursive: true);

    [Theory]
    [InlineData("/bin/pgbouncer", "", "/bin/pgbouncer")]
    [InlineData("/sbin/pgbouncer", "", "/sbin/pgbouncer")]
    [InlineData("/bin/dcp", "", "/bin/dcp")]
    [InlineData("pgbouncer", "other:bin", "/bin/pgbouncer")]
    [InlineData("pgbouncer", "other", "/bin/dcp")]
    [InlineData("pgbouncer", null, "/bin/dcp")]
    [InlineData("/other/pgbouncer", "", "/bin/dcp")]
    [InlineData("/nowhere/pgbouncer", "", "/bin/dcp")]
    [InlineData("", "bin", "/bin/dcp")]
    public void The_program_is_restarted_by_the_path_that_leads_to_it(
        string argv0,
        string? searchPath,
        string expected
    ) =>
        Assert.Equal(
            _directory + expected,
            ProgramName.GetInvokedPath(
                ProgramPath,
                argv0.StartsWith('/') ? _directory + argv0 : argv0,
                searchPath is null
                    ? null
                    : string.Join(':', searchPath.Split(':').Select(name => $"{_directory}/{name}"))
            )
        );

    [Theory]
    [InlineData("serve /etc/pgbouncer/pgbouncer.ini --quiet", true)]
    [InlineData("check x.ini", true)]
    [InlineData("top", true)]
    [InlineData("/etc/pgbouncer/pgbouncer.ini", false)]
    [InlineData("-d x.ini", false)]
    [InlineData("-R -d serve", false)]
    [InlineData("--version", false)]
    [InlineData("pgbouncer", false)]
    [InlineData("", false)]
    public void A_verb_is_distinguished_from_a_file(string line, bool expected) =>
        Assert.Equal(expected, PgBouncerCommand.BeginsWithVerb(line.Split(' ', StringSplitOptions.RemoveEmptyEntries)));
}
