using System.Text;

namespace Dcp.Server.Sql;

/// <summary>The state of a session, from the rows that answer a <see cref="StateQuestion"/>.</summary>
internal sealed class StateAnswer
{
    internal StateAnswer(IEnumerable<string?[]> rows)
    {
        List<string>? unset = null;
        foreach (var row in rows)
        {
            if (row is [{ Length: 1 } kind, { } name, { } value])
                Add(kind[0], name, value);
            else if (row is ["s", { } other, null])
                (unset ??= []).Add(other);
        }

        foreach (var name in unset ?? [])
            Settings.Remove(name);
    }

    /// <summary>
    /// Settings that were set in the session, in the database's spelling, including the role and the session's user. If
    /// a name occurs twice, the first value counts.
    /// </summary>
    internal Dictionary<string, string> Settings { get; } = new(StringComparer.OrdinalIgnoreCase);

    internal List<KeyValuePair<string, string>> Prepared { get; } = [];

    internal List<string> Channels { get; } = [];

    /// <summary>The hash of all settings; null if it was not asked for.</summary>
    internal string? Fingerprint { get; private set; }

    /// <summary>The kinds of temporary objects, locks and cursors that exist.</summary>
    internal StateEffects Found { get; private set; }

    /// <summary>
    /// A value is not plain ASCII, so it could not be set again unchanged with another client_encoding.
    /// </summary>
    internal bool HasOtherLetters { get; private set; }

    /// <summary>Notes a value that is known without a question, in place of an earlier one.</summary>
    internal void Set(string name, string value)
    {
        Settings.Remove(name);
        HasOtherLetters |= !Ascii.IsValid(value) || !Ascii.IsValid(name);
        if (value.Length > 0 || !SettingNames.IsCustom(name))
            Settings[name] = value;
    }

    private void Add(char kind, string name, string value)
    {
        HasOtherLetters |= !Ascii.IsValid(value) || !Ascii.IsValid(name);
        switch (kind)
        {
            case 's':
                if (!IsNothing(name, value))
                    Settings.TryAdd(name, value);
                break;
            case 'h':
                Fingerprint = value;
                break;
            case 'p':
                Prepared.Add(new(name, value));
                break;
            case 'l':
                Channels.Add(name);
                break;
            case 't':
                Found |= StateEffects.Temporary;
                break;
            case 'a':
                Found |= StateEffects.Locks;
                break;
            case 'c':
                Found |= StateEffects.Cursors;
                break;
        }
    }

    /// <summary>
    /// The value stands for none: no role, or a custom setting that was reset and is therefore empty.
    /// </summary>
    private static bool IsNothing(string name, string value) =>
        name == "role" ? value == "none" : value.Length == 0 && name.Contains('.', StringComparison.Ordinal);
}
