using Dcp.Server.PreparedStatements;
using Dcp.Server.Takeover;

namespace Dcp.Tests.Takeover;

public sealed class ParseSettingsTableTests
{
    [Fact]
    public void Repeated_settings_are_written_once()
    {
        var (first, second) = (ParseSettings.From([new("search_path", "first")]), ParseSettings.Defaults);
        ParseSettings?[] sent = [second, first, null, first, second, first];
        TransferWriter writer = new();
        ParseSettingsTable writing = new(),
            reading = new();
        foreach (var settings in sent)
            writing.Write(writer, settings);

        Assert.Equal(1, writer.Written.Count("first"u8));
        TransferReader reader = new(writer.Written);
        foreach (var settings in sent)
            Assert.Equal(settings, reading.Read(ref reader));
        Assert.True(reader.IsAtEnd);
    }
}
