using Dcp.Server.PreparedStatements;

namespace Dcp.Server.Takeover;

/// <summary>
/// Writes or reads the parse settings in one client's message. Most statements have the same ones, so a repetition is
/// only the number of its first occurrence.
/// </summary>
internal sealed class ParseSettingsTable
{
    private const long None = 0;
    private const long Values = 1;
    private const long FirstReference = 2;

    private readonly Dictionary<ParseSettings, long> _written = [];
    private readonly List<ParseSettings> _read = [];

    internal void Write(TransferWriter writer, ParseSettings? settings)
    {
        if (settings is null)
        {
            writer.WriteNumber(None);
        }
        else if (!_written.TryAdd(settings, FirstReference + _written.Count))
        {
            writer.WriteNumber(_written[settings]);
        }
        else
        {
            writer.WriteNumber(Values);
            writer.WritePairs(settings.ChosenValues);
        }
    }

    internal ParseSettings? Read(ref TransferReader reader)
    {
        switch (reader.ReadNumber())
        {
            case None:
                return null;
            case Values:
                _read.Add(ParseSettings.From(reader.ReadPairs()));
                return _read[^1];
            case >= FirstReference and var number when number - FirstReference < _read.Count:
                return _read[(int)(number - FirstReference)];
            default:
                throw TransferReader.CreateMalformedError();
        }
    }
}
