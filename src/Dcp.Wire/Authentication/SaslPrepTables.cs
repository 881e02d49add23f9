using System.Globalization;

namespace Dcp.Wire.Authentication;

/// <summary>
/// The tables for SASLprep. They are read from the embedded text for the first password that is not ASCII. .NET's own
/// normalization cannot be used: with <c>InvariantGlobalization</c>, <see cref="string.Normalize()"/> silently returns
/// every string unchanged.
/// </summary>
internal sealed class SaslPrepTables
{
    private static readonly Lazy<SaslPrepTables> s_instance = new(Load);

    private readonly Dictionary<string, List<(int First, int Last)>> _ranges = [];
    private readonly Dictionary<int, int> _combiningClasses = [];
    private readonly Dictionary<int, int[]> _decompositions = [];
    private readonly Dictionary<(int, int), int> _compositions = [];

    private SaslPrepTables() { }

    public static SaslPrepTables Instance => s_instance.Value;

    public bool IsSpace(int codePoint) => Contains("space", codePoint);

    public bool MapsToNothing(int codePoint) => Contains("nothing", codePoint);

    public bool IsProhibited(int codePoint) => Contains("prohibited", codePoint) || Contains("unassigned", codePoint);

    public bool IsRightToLeft(int codePoint) => Contains("right-to-left", codePoint);

    public bool IsLeftToRight(int codePoint) => Contains("left-to-right", codePoint);

    public int GetCombiningClass(int codePoint) => _combiningClasses.GetValueOrDefault(codePoint);

    /// <summary>The full compatibility decomposition; null if the code point stays unchanged.</summary>
    public int[]? GetDecomposition(int codePoint) => _decompositions.GetValueOrDefault(codePoint);

    /// <summary>The canonical composition of two code points; 0 if there is none.</summary>
    public int GetComposition(int first, int second) => _compositions.GetValueOrDefault((first, second));

    private bool Contains(string table, int codePoint)
    {
        var ranges = _ranges[table];
        var low = 0;
        var high = ranges.Count - 1;
        while (low <= high)
        {
            var middle = (low + high) / 2;
            if (codePoint < ranges[middle].First)
                high = middle - 1;
            else if (codePoint > ranges[middle].Last)
                low = middle + 1;
            else
                return true;
        }
        return false;
    }

    private static SaslPrepTables Load()
    {
        SaslPrepTables tables = new();
        using var stream = typeof(SaslPrepTables).Assembly.GetManifestResourceStream("SaslPrepTables.txt")!;
        using StreamReader reader = new(stream);
        var section = "";
        while (reader.ReadLine() is { } line)
        {
            if (line.StartsWith('#'))
                continue;
            if (line.StartsWith('['))
            {
                section = line[1..^1];
                continue;
            }
            foreach (var entry in line.Split(' '))
                tables.Add(section, entry);
        }
        return tables;
    }

    private void Add(string section, string entry)
    {
        var sides = entry.Split(':');
        switch (section)
        {
            case "combining":
                var (first, last) = ParseRange(sides[0]);
                for (var codePoint = first; codePoint <= last; codePoint++)
                    _combiningClasses[codePoint] = int.Parse(sides[1], CultureInfo.InvariantCulture);
                break;
            case "decomposed":
                _decompositions[ParseHex(sides[0])] = [.. sides[1].Split('+').Select(ParseHex)];
                break;
            case "composed":
                var pair = sides[0].Split('+');
                _compositions[(ParseHex(pair[0]), ParseHex(pair[1]))] = ParseHex(sides[1]);
                break;
            default:
                if (!_ranges.TryGetValue(section, out var ranges))
                    _ranges[section] = ranges = [];
                ranges.Add(ParseRange(entry));
                break;
        }
    }

    private static (int First, int Last) ParseRange(string text)
    {
        var hyphen = text.IndexOf('-');
        return hyphen < 0
            ? (ParseHex(text), ParseHex(text))
            : (ParseHex(text[..hyphen]), ParseHex(text[(hyphen + 1)..]));
    }

    private static int ParseHex(string text) =>
        int.Parse(text, NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture);
}
