using Dcp.Server.Sql;
using Dcp.Server.Statements;

namespace Dcp.Server.Session;

/// <summary>The effects of a client's unnamed statement. Each Bind has the same ones.</summary>
/// <param name="IsPlain">As <see cref="StateScan.IsPlain"/>.</param>
/// <param name="MayDraw">The statement may take a value from a sequence.</param>
/// <param name="Locks">The statement names an advisory lock function.</param>
/// <param name="TakesAll">The statement may deallocate all statements.</param>
/// <param name="Sole">The setting that the statement changes, if it does nothing else.</param>
/// <param name="Deallocates">The client's statement that the text deallocates; null if it does anything else.</param>
/// <param name="Mentions">Names of prepared statements in the text.</param>
internal readonly record struct UnnamedText(
    bool IsPlain,
    bool MayDraw,
    bool Locks,
    bool TakesAll,
    StateEffects Effects,
    SoleSetting? Sole,
    ClientStatement? Deallocates,
    Mention[]? Mentions
)
{
    /// <param name="afterName">The part of Parse's body after the (empty) name.</param>
    /// <param name="whole">False if only the beginning has arrived.</param>
    internal static UnnamedText Of(
        StateWatch? watch,
        ClientStatements mine,
        ReadOnlySpan<byte> afterName,
        bool whole,
        bool isPlain
    )
    {
        var effects = isPlain || watch is null ? StateEffects.None : watch.EffectsOf(afterName, whole);
        var sole = watch?.SoleOf(effects, afterName);
        if (sole is null && watch is not null)
            effects |= watch.Named(afterName, isPlain);
        return new UnnamedText(
            isPlain,
            !isPlain || StateScan.MayDraw(afterName),
            StateScan.NamesAdvisoryLock(afterName),
            !isPlain && SqlText.MayTakeAllStatements(afterName),
            effects,
            sole,
            whole && SqlText.Deallocates(afterName) && Deallocation.TryRead(afterName, out var name)
                ? mine.Find(name)
                : null,
            whole && (effects & Mention.In) != 0 ? Mention.AllIn(afterName) : null
        );
    }
}
