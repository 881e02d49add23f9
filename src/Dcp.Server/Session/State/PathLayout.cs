using Dcp.Server.Pools;
using Dcp.Server.Sql;

namespace Dcp.Server.Session;

/// <summary>Follows a client's search_path, role and constants for their <see cref="RowLayouts"/>.</summary>
internal struct PathLayout
{
    private const string BuiltInPath = "\"$user\", public";

    /// <summary>The present values, and those after a commit. Null stands for an unknown value.</summary>
    private (string? Path, string? Role) _current,
        _lasting;

    private ConstantValues _constants;

    /// <summary>Begins with the values between two transactions.</summary>
    internal PathLayout(ClientSession session)
    {
        _current = _lasting = GetValues(session, session.Overrides);
        _constants = new(session.Overrides);
    }

    internal readonly long Find(RowLayouts layouts)
    {
        var layout = RowLayouts.None;
        if (layouts.DependsOnPath)
        {
            if (
                _current.Path is not { } path
                || (_current.Role is null && layouts.DependsOnRole && path.Contains("$user", StringComparison.Ordinal))
            )
                return RowLayouts.Mixed;
            layout = layouts.Find(path, _current.Role ?? "");
        }

        foreach (var name in layouts.ConstantSettings)
        {
            if ((name == SettingNames.Role ? _current.Role : _constants[name]) is not { } value)
                return RowLayouts.Mixed;
            layout = RowLayouts.AddValue(layout, value);
        }

        return layout;
    }

    /// <summary>Records that the server may compile code with the present values.</summary>
    internal readonly void RecordUse(ServerTaints taints, RowLayouts layouts)
    {
        taints.OnLayoutUsed(layouts, Find(layouts));
        if (layouts.DependsOnPath && _current.Path is { } path)
            layouts.RecordMisses(taints, path, _current.Role ?? "");
    }

    /// <inheritdoc cref="ConstantValues.ApplyCode"/>
    internal void ApplyCodeToConstants(RowLayouts layouts, SqlDetails? details)
    {
        if (details is not null)
            _constants.ApplyCode(layouts.ConstantSettings, details);
    }

    /// <summary>Applies a step of the client's own text.</summary>
    internal void Apply(ClientSession session, RowLayouts layouts, in SessionStep step, ReadOnlySpan<byte> bind)
    {
        _constants.Apply(session, layouts.ConstantSettings, step, bind);
        if (step.Kind == StepKind.End)
            _current = _lasting;
        if (step.Kind is StepKind.ResetAll or StepKind.DiscardAll)
            _current.Path = _lasting.Path = GetValues(session, session.LoginValues.Overrides).Path;
        if (step.Kind is not (StepKind.Set or StepKind.Reset))
            return;

        var name = step.Name.GetText(bind, session.LexerRules);
        if (name is not null && !SettingNames.AffectsNameLookup(name))
            return;

        var value = step.Value.GetText(bind, session.LexerRules);
        var (path, role) =
            step.Kind == StepKind.Reset ? GetValues(session, session.LoginValues.Overrides)
            : value == SettingNames.NoRole ? (value, session.Pool!.User.Name)
            : (value, value);
        var (setsPath, setsRole) = name is null
            ? (true, true)
            : (SettingNames.AreEqual(name, SettingNames.SearchPath), ParameterValues.IsRoleSetting(name));
        if (name is null)
            (path, role) = (null, null);

        _current = (setsPath ? path : _current.Path, setsRole ? role : _current.Role);
        if (step.IsLocal.GetBoolean(bind) != true)
            _lasting = (setsPath ? path : _lasting.Path, setsRole ? role : _lasting.Role);
    }

    /// <summary>Applies the code that a statement calls, after its steps.</summary>
    internal void ApplyCode(RowLayouts layouts, in SqlAnalysis analysis)
    {
        if ((analysis.IndirectEffects & StateEffects.ChangesScope) == 0)
            return;

        // An unknown path costs a login. The catalog does not show a DO block's code.
        _current.Role = _lasting.Role = null;
        var mayHaveBlock =
            analysis.HasAny(SqlTraits.CallsRoutine) || !analysis.HasAny(SqlTraits.Dml | SqlTraits.RunsUserCode);
        if (layouts.HasPathCode || mayHaveBlock)
            _current.Path = _lasting.Path = null;
    }

    private static (string? Path, string? Role) GetValues(ClientSession session, ParameterValues overrides)
    {
        var defaults = session.Lease.RoleDefaults?.Values?.Effective;
        return (
            overrides[SettingNames.SearchPath] ?? defaults?[SettingNames.SearchPath] ?? BuiltInPath,
            overrides[SettingNames.Role] ?? overrides[SettingNames.SessionAuthorization] ?? session.Pool!.User.Name
        );
    }
}
