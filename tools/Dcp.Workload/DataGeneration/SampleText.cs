namespace Dcp.Workload.DataGeneration;

/// <summary>Generates random text that suits a column's name. None of it is real personal data.</summary>
internal static class SampleText
{
    private static readonly string[] s_firstNames =
    [
        "Ada",
        "Ben",
        "Cleo",
        "Dora",
        "Emil",
        "Finn",
        "Greta",
        "Hugo",
        "Ida",
        "Jon",
        "Kira",
        "Leo",
        "Mona",
        "Nils",
        "Olga",
        "Paul",
    ];

    private static readonly string[] s_lastNames =
    [
        "Adler",
        "Birch",
        "Cole",
        "Dahl",
        "Engel",
        "Frost",
        "Gold",
        "Hart",
        "Ivens",
        "Jung",
        "Klein",
        "Lind",
        "Moss",
        "North",
    ];

    private static readonly string[] s_cities =
    [
        "Bergen",
        "Bristol",
        "Denver",
        "Dresden",
        "Genoa",
        "Kyoto",
        "Lyon",
        "Malaga",
        "Osaka",
        "Perth",
        "Quito",
        "Turku",
    ];

    private static readonly string[] s_countries =
    [
        "AR",
        "CA",
        "DE",
        "ES",
        "FI",
        "FR",
        "GB",
        "IT",
        "JP",
        "NO",
        "NZ",
        "US",
    ];

    private static readonly string[] s_words =
    [
        "amber",
        "basket",
        "bridge",
        "candle",
        "cedar",
        "cloud",
        "copper",
        "cotton",
        "delta",
        "ember",
        "field",
        "garden",
        "harbor",
        "ivory",
        "kettle",
        "lantern",
        "linen",
        "maple",
        "meadow",
        "mirror",
        "olive",
        "paper",
        "pepper",
        "river",
        "saddle",
        "silver",
        "spruce",
        "stone",
        "summer",
        "timber",
        "velvet",
        "winter",
    ];

    public static string ForColumn(string column, Random random)
    {
        var name = column.ToUpperInvariant();
        bool NameHas(params ReadOnlySpan<string> parts)
        {
            foreach (var part in parts)
            {
                if (name.Contains(part, StringComparison.Ordinal))
                    return true;
            }

            return false;
        }

        return NameHas("MAIL")
                ? $"{Pick(s_firstNames, random)}.{Pick(s_lastNames, random)}@example.com".ToLowerInvariant()
            : NameHas("FIRST", "GIVEN") ? Pick(s_firstNames, random)
            : NameHas("LAST", "SURNAME", "FAMILY") ? Pick(s_lastNames, random)
            : NameHas("CITY", "TOWN") ? Pick(s_cities, random)
            : NameHas("COUNTRY") ? Pick(s_countries, random)
            : NameHas("CURRENCY") ? "EUR"
            : NameHas("PHONE", "MOBILE") ? $"+1 555 01{random.Next(100):00}"
            : NameHas("URL", "LINK", "SITE") ? $"https://example.com/{Pick(s_words, random)}"
            : NameHas("STREET", "ADDRESS") ? $"{random.Next(1, 200)} {Pick(s_words, random)} street"
            : NameHas("ZIP", "POST") ? $"{random.Next(10_000, 99_999)}"
            : NameHas("DESC", "TEXT", "NOTE", "COMMENT", "BODY", "MESSAGE") ? Sentence(random)
            : NameHas("USER", "CUSTOMER", "PERSON", "FULL_NAME", "AUTHOR")
                ? $"{Pick(s_firstNames, random)} {Pick(s_lastNames, random)}"
            : $"{Pick(s_words, random)} {Pick(s_words, random)}";
    }

    private static string Sentence(Random random) =>
        string.Join(' ', Enumerable.Range(0, random.Next(4, 20)).Select(_ => Pick(s_words, random)));

    private static string Pick(string[] words, Random random) => words[random.Next(words.Length)];
}
