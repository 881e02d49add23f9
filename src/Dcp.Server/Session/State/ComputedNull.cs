using Dcp.Server.Sql;
using Dcp.Wire;

namespace Dcp.Server.Session;

/// <summary>
/// A computed value of set_config may be NULL, which resets the setting. For a role or a custom setting, no query tells
/// that from a change to the database's default, as in <c>set_tenant('')</c>. Only the statement and its code can.
/// </summary>
internal static class ComputedNull
{
    /// <summary>The statement may pass a computed value for this setting.</summary>
    internal static bool MayAffect(in SqlAnalysis analysis, string name) =>
        analysis.HasAny(SqlTraits.SetsComputedValue)
        && (
            Names(analysis, name)
            || (analysis.AllEffects & (StateEffects.AnySetting | StateEffects.UnknownSettingName)) != 0
        );

    /// <summary>The statement or its code names this setting.</summary>
    private static bool Names(in SqlAnalysis analysis, string name)
    {
        foreach (ref readonly var step in analysis.Steps)
        {
            if (step.Value == default && step.Name.Text is { } stepName && SettingNames.AreEqual(stepName, name))
                return true;
        }

        return analysis.Details?.SettingsChangedByCode.Contains(name, StringComparer.OrdinalIgnoreCase) == true;
    }

    /// <summary>The text also sets a lasting value itself, which may be the default on purpose.</summary>
    private static bool IsAlsoSet(in SqlAnalysis analysis, string name) =>
        Array.Exists(analysis.Details?.Steps ?? [], step =>
            step is { Kind: StepKind.Set, Value.Text: not null, Name.Text: { } stepName }
            && step.IsLocal.GetBoolean(default) == false
            && SettingNames.AreEqual(stepName, name)
        );

    /// <summary>
    /// If the statement leaves this setting at the database's default, it has passed NULL. Where both NULL and an
    /// empty string occur, the empty string counts, because no tenant is safer than an earlier one.
    /// </summary>
    internal static bool IsLikely(
        ClientSession session,
        string name,
        in SqlAnalysis analysis,
        ReadOnlySpan<byte> sql,
        ReadOnlySpan<byte> bind
    )
    {
        var rules = session.LexerRules;

        // pg_settings shows the reset of other settings, unless a local value hides it. That is rare.
        if (!SettingNames.IsUnlisted(name))
            return Names(analysis, name) && !IsAlsoSet(analysis, name) && Mentions(sql, bind, rules, null);

        var defaultValue = session.Lease.Server!.Defaults[name]
            ?? (SettingNames.IsCustom(name) ? "" : SettingNames.NoRole);
        if (defaultValue.Length == 0 && analysis.HasAny(SqlTraits.PassesEmptyString))
            return false;

        if (Mentions(sql, bind, rules, null))
            return true;

        var hasChosenDefault = Mentions(sql, bind, rules, defaultValue) || session.Overrides[name] == defaultValue;
        return !hasChosenDefault && (Names(analysis, name) || Mentions(sql, bind, rules, name));
    }

    /// <summary>The statement's text or parameters have this value.</summary>
    /// <param name="value">Null for NULL.</param>
    private static bool Mentions(
        ReadOnlySpan<byte> sql,
        ReadOnlySpan<byte> bind,
        LexerRules rules,
        string? value,
        bool isBody = false
    )
    {
        ReadOnlySpan<byte> bytes = WireText.GetBytes(value ?? "");
        if (BindMessage.TryParse(bind, out var message))
        {
            foreach (var parameter in message.Parameters)
            {
                if (parameter.IsNull ? value is null : value is not null && parameter.Bytes.SequenceEqual(bytes))
                    return true;
            }
        }

        for (SqlLexer lexer = new(sql, rules); lexer.Read(); )
        {
            var isMatch = value is null
                ? lexer.Is("null"u8) || lexer.Is("nullif"u8)
                : lexer.IsString && lexer.TryGetString(out var text) && text.SequenceEqual(bytes);

            if (isMatch)
                return true;

            // The body of a DO block is a string.
            if (
                !isBody
                && lexer.IsString
                && lexer.TryGetString(out var body)
                && Mentions(body, default, rules, value, isBody: true)
            )
                return true;
        }

        return false;
    }
}
