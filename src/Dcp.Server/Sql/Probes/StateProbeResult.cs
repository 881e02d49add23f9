using System.Text;

namespace Dcp.Server.Sql;

/// <summary>The state of a session, from the rows that answer a <see cref="StateProbeSql"/>.</summary>
internal sealed class StateProbeResult
{
    internal StateProbeResult(IEnumerable<string?[]> rows)
    {
        List<string>? unsetNames = null;
        foreach (var row in rows)
        {
            if (row is [{ Length: 1 } kind, { } name, { } value])
                Add(kind[0], name, value);
            else if (row is ["s" or "d", { } unsetName, null])
                (unsetNames ??= []).Add(unsetName);
        }

        foreach (var name in unsetNames ?? [])
            Settings.Remove(name);
    }

    /// <summary>
    /// The settings that pg_settings lists as set in the session, and the values of those that were asked for by name,
    /// whether they are set or not. If a name occurs twice, the first value counts.
    /// </summary>
    internal Dictionary<string, string> Settings { get; } = new(StringComparer.OrdinalIgnoreCase);

    /// <summary>The privileged settings among them that were set to their defaults.</summary>
    internal string[] PrivilegedAtDefault { get; private set; } = [];

    internal List<KeyValuePair<string, string>> PreparedStatements { get; } = [];

    internal bool HasTempSchema { get; private set; }

    internal List<string> Channels { get; } = [];

    /// <summary>The hash of all settings; null if it was not asked for.</summary>
    internal string? SettingsHash { get; private set; }

    /// <summary>The number of all sessions' locks; null if it was not asked for.</summary>
    internal int? LockCount { get; private set; }

    /// <summary>The kinds of temporary objects, locks and cursors that exist.</summary>
    internal StateEffects FoundState { get; private set; }

    /// <summary>
    /// A value is not plain ASCII, so it could not be set again unchanged with another client_encoding.
    /// </summary>
    internal bool HasNonAscii { get; private set; }

    private void Add(char kind, string name, string value)
    {
        HasNonAscii |= !Ascii.IsValid(value) || !Ascii.IsValid(name);
        switch (kind)
        {
            case 's':
                Settings.TryAdd(name, value);
                break;
            case 'd':
                Settings.TryAdd(name, value);
                PrivilegedAtDefault = [.. PrivilegedAtDefault, name];
                break;
            case 'h':
                SettingsHash = value;
                break;
            case 'p':
                PreparedStatements.Add(new(name, value));
                break;
            case 'l':
                Channels.Add(name);
                break;
            case 'm':
                HasTempSchema = value != "0";
                break;
            case 't':
                FoundState |= StateEffects.TempObjects;
                break;
            case 'a' or 'n':
                FoundState |= kind == 'a' ? StateEffects.AdvisoryLocks : StateEffects.None;
                LockCount = int.TryParse(value, out var count) ? count : 0;
                break;
            case 'c':
                FoundState |= StateEffects.HeldCursors;
                break;
        }
    }
}
