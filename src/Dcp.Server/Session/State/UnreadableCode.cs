using Dcp.Server.Pools;
using Dcp.Server.Sql;
using Dcp.Wire;

namespace Dcp.Server.Session;

/// <summary>The effects that dcp assumes for statements and settings whose text or name it does not have.</summary>
internal static class UnreadableCode
{
    /// <summary>Registers the settings in parameters that unknown code may run, and returns their effects.</summary>
    internal static StateEffects TrackParameters(ClientSession session, ReadOnlySpan<byte> bind)
    {
        var effects = StateEffects.None;
        if (!BindMessage.TryParse(bind, out var message))
            return effects;

        foreach (var parameter in message.Parameters)
        {
            if (parameter.IsNull || !OpaqueCode.MayBeStatement(parameter.Bytes))
                continue;

            var code = OpaqueCode.FromStatement(parameter.Bytes);
            effects |= code.Effects;
            if (!code.CustomSettings.TrueForAll(session.RecordSettingUse))
                effects |= StateEffects.UnknownSettingName;

            foreach (var key in code.CalledKeys)
                effects |=
                    (session.Pool!.Database.Schema.Effects.Find(key)?.Effects ?? default) & SchemaCache.HiddenEffects;
        }

        return effects;
    }

    /// <summary>The effects of a change that names no setting.</summary>
    internal static StateEffects GetUnnamedEffects(in SettingChange change) =>
        change switch
        {
            { Kind: StepKind.ResetAll or StepKind.DiscardAll } => StateEffects.Resets | StateEffects.ChangesScope,
            { IsLocal: true } => StateEffects.None,
            { Source: ChangeSource.Code } => StateEffects.AnySetting,
            _ => StateEffects.Settings
                | StateEffects.AnySetting
                | StateEffects.UnknownSettingName
                | StateEffects.ChangesScope,
        };
}
