using Dcp.Server.PreparedStatements;
using Dcp.Server.Takeover;

namespace Dcp.Tests.Takeover;

public sealed class ParseSettingsTableTests
{
    [Theory]
    [InlineData(true, 1)]
    [InlineData(false, 3)]
    public void Settings_are_written_once_if_the_reader_knows_references(bool writesReferences, int copyCount)
    {
        var (first, second) = (ParseSettings.From([new("search_path", "first")]), ParseSettings.Defaults);
        ParseSettings?[] sent = [second, first, null, first, second, first];
        TransferWriter writer = new();
        ParseSettingsTable writing = new(writesReferences),
            reading = new();
        foreach (var settings in sent)
            writing.Write(writer, settings);

        Assert.Equal(copyCount, writer.Written.Count("first"u8));
        TransferReader reader = new(writer.Written);
        foreach (var settings in sent)
            Assert.Equal(settings, reading.Read(ref reader));
        Assert.True(reader.IsAtEnd);
    }
}
