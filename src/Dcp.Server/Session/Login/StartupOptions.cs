using System.Text;
using Dcp.Wire;

namespace Dcp.Server.Session;

/// <summary>
/// The session parameters of a startup packet: its own, and those in <c>options</c>, in the forms that PostgreSQL
/// accepts (<c>-c name=value</c>, <c>-cname=value</c>, <c>--name=value</c>; a backslash escapes a space, and one at the
/// end is ignored).
/// </summary>
internal static class StartupOptions
{
    /// <param name="problem">If the result is false, why the client is refused at once. If true, an error to report
    /// after authentication, or empty.</param>
    internal static bool TryRead(
        StartupParameters parameters,
        StartupRules rules,
        out List<KeyValuePair<string, string>> sessionParameters,
        out string problem
    )
    {
        sessionParameters = [];
        problem = "";
        List<KeyValuePair<string, string>> allParameters = [];
        if (parameters.Options is { } options && !TryReadOptions(options, allParameters))
        {
            problem = "unsupported options startup parameter: only '-c config=val' and '--config=val' are allowed";
            return true;
        }

        var optionCount = allParameters.Count;
        for (var i = 0; i < parameters.Count; i++)
        {
            var name = parameters[i].Key;
            if (!StartupParameters.IsReserved(name) && !StartupParameters.IsProtocolOption(name))
                allParameters.Add(parameters[i]);
        }

        for (var i = 0; i < allParameters.Count; i++)
        {
            var (name, value) = allParameters[i];
            if (rules.Accepts(name, i < optionCount, out var rejection))
                SetParameter(sessionParameters, name, value);
            if (rejection is null)
                continue;
            problem = rejection;
            return false;
        }

        return true;
    }

    /// <summary>Appends the client's address to its application_name (application_name_add_host).</summary>
    internal static void AppendHostToApplicationName(
        List<KeyValuePair<string, string>> sessionParameters,
        string address
    )
    {
        const string parameter = "application_name";
        var applicationName = sessionParameters.Find(item => StartupParameters.IsSameName(item.Key, parameter)).Value;
        var prefix = string.IsNullOrEmpty(applicationName) ? "app" : applicationName;
        SetParameter(sessionParameters, parameter, $"{prefix} - {address}");
    }

    private static bool TryReadOptions(string options, List<KeyValuePair<string, string>> sessionParameters)
    {
        var words = SplitWords(options);
        for (var i = 0; i < words.Count; i++)
        {
            if (words[i] == "--")
                return i == words.Count - 1;
            if (words[i] is not ['-', '-' or 'c', ..])
            {
                if (!StartupSwitches.TryRead(words, ref i, sessionParameters))
                    return false;
                continue;
            }

            var setting = words[i][2..];
            if (words[i] == "-c" && ++i < words.Count)
                setting = words[i];
            var equalsIndex = setting.IndexOf('=', StringComparison.Ordinal);
            if (equalsIndex <= 0)
                return false;
            // As in PostgreSQL, a dash in an option's name stands for an underscore.
            sessionParameters.Add(new(setting[..equalsIndex].Replace('-', '_'), setting[(equalsIndex + 1)..]));
        }

        return true;
    }

    private static List<string> SplitWords(string text)
    {
        List<string> words = [];
        StringBuilder word = new();
        var inWord = false;
        for (var i = 0; i < text.Length; i++)
        {
            if (text[i] is ' ' or (>= '\t' and <= '\r'))
            {
                if (inWord)
                    words.Add(word.ToString());
                word.Clear();
                inWord = false;
                continue;
            }

            inWord = true;
            if (text[i] != '\\')
                word.Append(text[i]);
            else if (++i < text.Length)
                word.Append(text[i]);
        }

        if (inWord)
            words.Add(word.ToString());
        return words;
    }

    /// <summary>Adds a parameter. If a name is repeated, the last value counts.</summary>
    private static void SetParameter(List<KeyValuePair<string, string>> sessionParameters, string name, string value)
    {
        sessionParameters.RemoveAll(item => StartupParameters.IsSameName(item.Key, name));
        sessionParameters.Add(new(name, value));
    }
}
