using Dcp.Cli.Commands;

namespace Dcp.Tests.Hosting;

public sealed class ResultFileWriterTests : IDisposable
{
    private readonly string _directory = Directory.CreateTempSubdirectory("dcp-keep-").FullName;

    public void Dispose() => Directory.Delete(_directory, recursive: true);

    [Fact]
    public void A_partly_written_file_is_deleted()
    {
        var path = Path.Combine(_directory, "half.csv");
        ResultFileWriter writer = new();

        writer.TryWrite(path, WriteHalfAndFail);

        Assert.Equal($"{path}: No space left on device", Assert.Single(writer.Failures));
        Assert.False(File.Exists(path));
    }

    [Fact]
    public void An_existing_file_is_not_deleted()
    {
        var path = Path.Combine(_directory, "before.csv");
        File.WriteAllText(path, "before");

        new ResultFileWriter().TryWrite(path, _ => throw new IOException("No space left on device"));

        Assert.Equal("before", File.ReadAllText(path));
    }

    private static void WriteHalfAndFail(string path)
    {
        File.WriteAllText(path, "half");
        throw new IOException("No space left on device");
    }
}
