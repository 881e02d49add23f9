namespace Dcp.Server.Sql;

/// <summary>
/// A CREATE or an ALTER. Its effects count for the names that it touches until the catalog is read again.
/// </summary>
/// <param name="TargetKeys">The keys of those names.</param>
/// <param name="Effects">The effects that they may gain.</param>
/// <param name="IsFunction">The statement defines or changes a function.</param>
internal sealed record SchemaChange(ulong[] TargetKeys, StateEffects Effects, bool IsFunction);
