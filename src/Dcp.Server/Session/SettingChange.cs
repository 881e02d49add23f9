using Dcp.Server.Config;
using Dcp.Server.Pools;
using Dcp.Server.Sql;

namespace Dcp.Server.Session;

/// <summary>The origin of a <see cref="SettingChange"/>, which decides how much dcp knows about it.</summary>
internal enum ChangeSource : byte
{
    /// <summary>The client's own statement makes the change exactly once if it succeeds.</summary>
    Statement,

    /// <summary>A set_config within the client's statement, which may run any number of times.</summary>
    Expression,

    /// <summary>A function, trigger or DO block that the client's statement may run.</summary>
    Code,

    /// <summary>A startup parameter has the client's value again, so earlier resets no longer count.</summary>
    Restore,
}

/// <summary>A SET, RESET or set_config that was sent to a server, with the values of its parameters.</summary>
/// <param name="Kind">Set, Reset, ResetAll or DiscardAll.</param>
/// <param name="Name">Null if any setting may be affected.</param>
/// <param name="Value">Null if only the server knows it, or if dcp does not need it.</param>
/// <param name="IsLocal">The change ends with its transaction; null if only the server knows.</param>
internal readonly record struct SettingChange(
    StepKind Kind,
    ChangeSource Source,
    string? Name = null,
    string? Value = null,
    bool? IsLocal = false
)
{
    /// <summary>No command tag shows this reset, because it is a set_config with NULL.</summary>
    internal bool IsSilentReset { get; private init; }

    /// <summary>This is a reset only if a value that the server computes is NULL.</summary>
    internal bool IsComputed { get; init; }

    /// <summary>The client has sent a PREPARE before this change, which is not captured yet either.</summary>
    internal bool FollowsPrepare { get; init; }

    internal bool IsDirect => Source == ChangeSource.Statement;

    /// <summary>The settings return to their defaults if the statement succeeds.</summary>
    internal bool IsDirectReset => IsDirect && Kind != StepKind.Set;

    internal bool IsRoleChange => Name is not null && ParameterValues.IsRoleSetting(Name);

    /// <summary>The change may outlast its transaction, and dcp knows which overrides it affects.</summary>
    internal bool AffectsOverrides =>
        IsLocal != true
        && Source != ChangeSource.Restore
        && (Name is null ? Kind is StepKind.ResetAll or StepKind.DiscardAll : !Is(SettingNames.Seed));

    internal bool MayChangeLexerRules =>
        Name is null || Is(SettingNames.StandardStrings) || Is(SettingNames.ClientEncoding);

    /// <summary>The change that a step makes; null if the step is not about settings.</summary>
    /// <param name="bind">The body of the statement's Bind; empty if there is none.</param>
    internal static SettingChange? From(in SessionStep step, ReadOnlySpan<byte> bind, LexerRules rules)
    {
        if (step.Kind is StepKind.ResetAll or StepKind.DiscardAll)
            return new(step.Kind, ChangeSource.Statement);

        if (step.Kind is not (StepKind.Set or StepKind.Reset))
            return null;

        var name = step.Name.GetText(bind, rules) is { } text ? SettingNames.Canonicalize(text) : null;
        var isLocal = name is not null && SettingNames.IsTransactionScoped(name) ? true : step.IsLocal.GetBoolean(bind);
        var isDirect = !step.IsUncertain && isLocal is not null;
        var isReset = step.Kind == StepKind.Reset || step.Value.IsNull(bind);

        // Decoding allocates, and applications may set a tenant locally in every transaction.
        var needsValue =
            isDirect
            && name is not null
            && (isLocal == false || SettingNames.AffectsScope(name) || SettingNames.AffectsPlans(name));
        return new(
            isReset ? StepKind.Reset : StepKind.Set,
            isDirect ? ChangeSource.Statement : ChangeSource.Expression,
            name,
            needsValue ? step.Value.GetText(bind, rules) : null,
            isLocal
        )
        {
            IsSilentReset = isReset && (step.IsUncertain || step.Kind == StepKind.Set),
        };
    }

    internal bool Is(string name) => Name is not null && SettingNames.AreEqual(Name, name);

    /// <summary>The change names this setting. Any change of the session's user also changes its role.</summary>
    internal bool Targets(string name) =>
        Is(name) || (Is(SettingNames.SessionAuthorization) && SettingNames.AreEqual(name, SettingNames.Role));

    /// <summary>The setting may return to its default.</summary>
    internal bool MayReset(string name, Dialect dialect) =>
        Kind switch
        {
            StepKind.DiscardAll => true,
            StepKind.ResetAll => dialect.ResetAllMayResetRole || !ParameterValues.IsRoleSetting(name),
            StepKind.Reset => Name is null ? !ParameterValues.IsRoleSetting(name) : Targets(name),
            // The analysis of code only tells a SET from a RESET for settings that pg_settings does not list.
            _ => Source == ChangeSource.Code && Name is null && !SettingNames.IsUnlisted(name),
        };

    /// <summary>The overrides after this change. A SET without a value leaves its own setting as it is.</summary>
    /// <param name="defaults">The overrides to which a reset returns.</param>
    internal ParameterValues ApplyTo(ParameterValues overrides, ParameterValues defaults)
    {
        if (Name is null)
            return Kind == StepKind.ResetAll && overrides.HasRoleSetting
                ? defaults.WithAll(overrides.Where(ParameterValues.IsRoleSetting))
                : defaults;

        if (Is(SettingNames.SessionAuthorization))
            overrides = IsDirectReset
                ? overrides.Without(SettingNames.Role)
                : overrides.With(SettingNames.Role, SettingNames.NoRole);

        return (IsDirectReset ? defaults[Name] : Value) is { } value ? overrides.With(Name, value)
            : IsDirectReset ? overrides.Without(Name)
            : overrides;
    }
}
