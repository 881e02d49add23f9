using Dcp.Server.Sql;

namespace Dcp.Server.Pools;

/// <summary>
/// The changes of a backend that only its end removes. The server's owner adds to them, and the pool reads them on any
/// thread.
/// </summary>
internal sealed class ServerTaints
{
    /// <summary>The oldest makes room, because the pool reads them all for each client.</summary>
    private const int MaxMissedSchemas = 32;

    private const int MaxProbedSettings = 2 * TaintSources.MaxSettings;

    private (string Name, int TableCount)[] _missedSchemas = [];
    private string[] _definedSettings = [];

    /// <summary>
    /// For a server from another process, the settings that it was asked for. All others count as defined. Null
    /// for any other server.
    /// </summary>
    private string[]? _probedSettings;

    private Projection? _projection;
    private string? _layoutKey;
    private long _layout;

    /// <summary>
    /// The time until which the server is kept for clients like its last one (timestamp). <see cref="TaintMatcher"/>
    /// sets it.
    /// </summary>
    internal long ReservedUntil { get; set; } = long.MinValue;

    /// <summary>The session may have used a temporary table, after which temp_buffers cannot be changed.</summary>
    internal bool HasUsedTempTables { get; private set; }

    internal bool HasDefinedSettings => _definedSettings is not [] || _probedSettings is not null;

    /// <summary>The settings for which the server's present check has to ask.</summary>
    internal string[]? SettingsToProbe { get; set; }

    internal void OnTempTableUsed() => HasUsedTempTables = true;

    /// <summary>Records that a setting is set or reset, if only for a transaction.</summary>
    /// <param name="name">Null if it is unknown.</param>
    internal void OnSettingUsed(string? name)
    {
        if (name is null or DefinedSettings.Any || SettingNames.IsCustom(name))
            _definedSettings = DefinedSettings.Add(_definedSettings, name ?? DefinedSettings.Any);
    }

    internal void OnRestored(List<RestoreStep> steps)
    {
        foreach (var step in steps)
        {
            if (step is { Sql: null, Name: { } name })
                OnSettingUsed(name);
        }
    }

    internal void OnCaptured(ParameterValues overrides)
    {
        foreach (var (name, _) in overrides.Items)
            OnSettingUsed(name);
    }

    /// <summary>Records that the server comes from another process, where clients may have done anything.</summary>
    internal void OnTakenOver() => (_probedSettings, HasUsedTempTables) = ([], true);

    /// <summary>One of these settings counts as defined only because the server comes from another process.</summary>
    internal bool NeedsProbe(string[] tested)
    {
        if (_probedSettings is not { } probed || probed == tested)
            return false;

        foreach (var name in tested)
        {
            if (DefinedSettings.IndexOf(probed, name) < 0)
                return true;
        }

        return false;
    }

    /// <summary>Ends a probe, after <see cref="OnSettingUsed"/> has recorded what it has found.</summary>
    internal void OnProbed()
    {
        var asked = SettingsToProbe!;
        string[] all = [.. asked.Union(_probedSettings!, StringComparer.OrdinalIgnoreCase).Take(MaxProbedSettings)];

        // The clients' own array makes the comparison fast.
        (_probedSettings, SettingsToProbe) = (all.Length == asked.Length ? asked : all, null);
    }

    /// <summary>Records that the server has compiled no code for these layouts yet.</summary>
    /// <param name="layouts">Null if it may have done so for any.</param>
    internal void TrackLayouts(RowLayouts? layouts) =>
        (_layoutKey, _layout, _missedSchemas) = (layouts?.Key, RowLayouts.None, []);

    /// <summary>Records that a statement may compile code for this layout.</summary>
    internal void OnLayoutUsed(RowLayouts layouts, long layout) =>
        _layout = RowLayouts.Merge(GetLayout(layouts), layout);

    /// <summary>Records that a statement's path has a schema in which dcp knows only this many of the tables.</summary>
    internal void OnSchemaMissed(ReadOnlySpan<char> name, int tableCount)
    {
        foreach (var missed in _missedSchemas)
        {
            if (name.SequenceEqual(missed.Name))
                return;
        }

        _missedSchemas = [(name.ToString(), tableCount), .. _missedSchemas.Take(MaxMissedSchemas - 1)];
    }

    /// <summary>The layout for which a server that has had clients may have compiled code.</summary>
    internal long GetLayout(RowLayouts layouts)
    {
        // A new tenant may have found its tables here before dcp knew them, and with other columns than now.
        foreach (var (name, tableCount) in _missedSchemas)
        {
            if (layouts.CountTables(name) > tableCount)
                return RowLayouts.Mixed;
        }

        return _layoutKey == layouts.Key ? _layout : RowLayouts.Mixed;
    }

    /// <summary>One bit for each of these settings that is defined.</summary>
    internal UInt128 GetSettings(string[] tested)
    {
        var (defined, probed, projection) = (_definedSettings, _probedSettings, _projection);
        if (defined is [] && probed is null)
            return 0;
        if (projection?.Tested != tested || projection.Defined != defined || projection.Probed != probed)
        {
            var unknown = probed is null
                ? 0
                : Tolerations.GetBits(tested, [DefinedSettings.Any]) & ~Tolerations.GetBits(tested, probed);
            _projection = projection = new(tested, defined, probed, Tolerations.GetBits(tested, defined) | unknown);
        }

        return projection.Bits;
    }

    private sealed record Projection(string[] Tested, string[] Defined, string[]? Probed, UInt128 Bits);
}
