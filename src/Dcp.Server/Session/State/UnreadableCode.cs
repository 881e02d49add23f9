using System.Text;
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

    /// <summary>The statement runs code that stays unreadable after a refresh of the catalog.</summary>
    internal static bool IsRunBy(ClientSession session, in SqlAnalysis analysis) =>
        (analysis.IndirectEffects & StateEffects.Unknown) != 0
        && analysis.Details is not { UnknownCalls: [_, ..] }
        && session.SchemaEffects.HasCatalog;

    /// <summary>Registers the custom settings that a text reads, because such code may be what sets them.</summary>
    internal static void TrackReads(ClientSession session, ReadOnlySpan<byte> sql)
    {
        var schema = session.Pool!.Database.Schema;
        SqlLexer lexer = new(sql, session.LexerRules);
        if (lexer.Read() && lexer.Skip("show"u8))
        {
            StringBuilder name = new();
            for (; lexer.IsName || lexer.IsSymbol('.'); lexer.Read())
                name.Append(lexer.IsName ? lexer.Name : ".");
            Register(name.ToString());
        }

        if (sql.IndexOf("_setting"u8) < 0 && sql.IndexOf("_SETTING"u8) < 0)
            return;

        while (lexer.Read())
        {
            if (
                lexer.IsNamed("current_setting"u8)
                && lexer.Read()
                && lexer.Skip('(')
                && lexer.TryGetString(out var text)
            )
                Register(Encoding.Latin1.GetString(text));
        }

        void Register(string name)
        {
            if (Ascii.IsValid(name) && schema.Effects.IsPlaceholder(name))
                schema.CustomSettings.AddRecent(name);
        }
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
