using System.Globalization;

namespace Dcp.Server.Session;

/// <summary>
/// The short switches that PostgreSQL's server program still accepts in <c>options</c>, as well as <c>-c</c>. Most
/// stand for settings; some are accepted and have no effect. Switches without a value can be combined (<c>-es</c>), and
/// a value can follow directly or as the next word (<c>-S4096</c>, <c>-S 4096</c>).
/// </summary>
internal static class StartupSwitches
{
    private const string IgnoredSwitches = "bEjnT";
    private const string IgnoredValueSwitches = "CDrv";

    /// <summary>
    /// Reads the word at <paramref name="index"/>, and the next one if it is the value. False if there is no such
    /// switch.
    /// </summary>
    internal static bool TryRead(List<string> words, ref int index, List<KeyValuePair<string, string>> settings)
    {
        var word = words[index];
        if (word.Length < 2 || word[0] != '-')
            return false;
        for (var i = 1; i < word.Length; i++)
        {
            if (IgnoredSwitches.Contains(word[i], StringComparison.Ordinal))
                continue;
            if (ParseFlag(word[i]) is { } flag)
            {
                settings.Add(flag);
                continue;
            }

            var value = word[(i + 1)..];
            if (value.Length == 0)
            {
                if (++index == words.Count)
                    return false;
                value = words[index];
            }

            if (word[i] == 'd')
                AddDebugSettings(value, settings);
            else if (ParseValueSwitch(word[i], value) is { } setting)
                settings.Add(setting);
            else
                return IgnoredValueSwitches.Contains(word[i], StringComparison.Ordinal);
            return true;
        }

        return true;
    }

    private static KeyValuePair<string, string>? ParseFlag(char letter) =>
        letter switch
        {
            'e' => new("datestyle", "euro"),
            'F' => new("fsync", "false"),
            'i' => new("listen_addresses", "*"),
            'l' => new("ssl", "true"),
            'O' => new("allow_system_table_mods", "true"),
            'P' => new("ignore_system_indexes", "true"),
            's' => new("log_statement_stats", "true"),
            _ => null,
        };

    private static KeyValuePair<string, string>? ParseValueSwitch(char letter, string value) =>
        letter switch
        {
            'B' => new("shared_buffers", value),
            'N' => new("max_connections", value),
            'S' => new("work_mem", value),
            'W' => new("post_auth_delay", value),
            'h' => new("listen_addresses", value),
            'k' => new("unix_socket_directories", value),
            'p' => new("port", value),
            'f' => GetPlanTypeName(value) is { } plan ? new($"enable_{plan}", "false") : null,
            't' => GetStatisticsName(value) is { } part ? new($"log_{part}_stats", "true") : null,
            _ => null,
        };

    /// <summary>Each level of <c>-d</c> includes the lower ones.</summary>
    private static void AddDebugSettings(string value, List<KeyValuePair<string, string>> settings)
    {
        _ = int.TryParse(value, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out var level);
        settings.Add(new("log_min_messages", level > 0 ? $"debug{level}" : "notice"));
        if (level >= 2)
            settings.Add(new("log_statement", "all"));
        if (level >= 3)
            settings.Add(new("debug_print_parse", "true"));
        if (level >= 4)
            settings.Add(new("debug_print_plan", "true"));
        if (level >= 5)
            settings.Add(new("debug_print_rewritten", "true"));
    }

    private static string? GetPlanTypeName(string letter) =>
        letter switch
        {
            "s" => "seqscan",
            "i" => "indexscan",
            "o" => "indexonlyscan",
            "b" => "bitmapscan",
            "t" => "tidscan",
            "n" => "nestloop",
            "m" => "mergejoin",
            "h" => "hashjoin",
            _ => null,
        };

    private static string? GetStatisticsName(string letters) =>
        letters switch
        {
            "pa" or "parser" => "parser",
            "pl" or "planner" => "planner",
            "e" or "executor" => "executor",
            _ => null,
        };
}
