using System.Text;
using Dcp.Server.Pools;
using Dcp.Server.Sql;
using Dcp.Wire;

namespace Dcp.Server.Session;

/// <summary>
/// Every search_path and role with which a statement of a lease may have run. It keeps all combinations, so neither
/// their order nor a rollback matters. Immutable.
/// </summary>
internal sealed class LeaseScopes
{
    private const int MaxScopes = 8;

    /// <summary>The lease has had only the session's present scope.</summary>
    internal static readonly LeaseScopes Unchanged = new();

    /// <summary>A name without a schema may have meant any relation of that name.</summary>
    internal static readonly LeaseScopes Unknown = new();

    /// <summary>Even a name with its schema may have meant another relation than it does now.</summary>
    private static readonly LeaseScopes s_schemaChanged = new();

    internal NameScope[] All { get; private init; } = [];

    /// <summary>The scope that the last change has chosen; null if a commit or rollback may have undone it.</summary>
    private NameScope? Latest { get; init; }

    private bool IsKnown => this != Unknown && this != s_schemaChanged;

    /// <summary>A lookup of this name in all scopes finds each relation that it has meant.</summary>
    internal bool CanResolve(RelationName name) => name.Schema is null ? IsKnown : this != s_schemaChanged;

    /// <summary>The changed scope in which this statement is about to run; null if that is not certain.</summary>
    internal NameScope? GetScope(ServerConnection server, in SqlAnalysis analysis) =>
        analysis.Steps.IsEmpty && server.Replies is { Status: TransactionStatus.InTransaction, HasEarlierBatch: false }
            ? Latest
            : null;

    /// <summary>The scopes after a statement with these changes of settings.</summary>
    internal LeaseScopes After(ClientSession session, in SqlAnalysis analysis, ReadOnlySpan<SettingChange> changes)
    {
        var mayDrop = (analysis.AllEffects & StateEffects.ReleasesState) != 0 && !analysis.HasAny(SqlTraits.Dml);
        if (this == s_schemaChanged || mayDrop || analysis.HasAny(SqlTraits.ChangesSchema))
            return s_schemaChanged;

        var scopes =
            (analysis.AllEffects & (StateEffects.ChangesScope | StateEffects.TempObjects)) != 0 ? Unknown : this;
        foreach (ref readonly var change in changes)
        {
            if (scopes.IsKnown && (change.Name is null || SettingNames.AffectsNameLookup(change.Name)))
                scopes = scopes.With(session, change);
        }

        var mayUndo = analysis.ControlsTransaction && !analysis.Steps.IsEmpty;
        return mayUndo && scopes.Latest is not null ? new() { All = scopes.All } : scopes;
    }

    private LeaseScopes With(ClientSession session, SettingChange change)
    {
        var isPath = change.Is(SettingNames.SearchPath);
        if (!isPath && !change.Is(SettingNames.Role))
            return Unknown;

        // After a reset, dcp restores a startup parameter, which is no statement of the client.
        if (change.IsDirectReset ? session.StartupDefaults?.Has(change.Name!) == true : change.Value is null)
            return Unknown;

        var value = change.IsDirectReset ? null : change.Value;
        NameScope[] earlier = [.. All, NameScope.From(session.Lease.ActiveServer.Overrides)];
        NameScope[] all = [.. earlier.Union(earlier.Select(Apply))];
        var present = this == Unchanged ? earlier[0] : Latest;

        // Only ASCII is the same in every client_encoding.
        return all.Length <= MaxScopes && all.All(scope => Ascii.IsValid(scope.SearchPath + scope.Role))
            ? new() { All = all, Latest = present is null ? null : Apply(present) }
            : Unknown;

        NameScope Apply(NameScope scope) => isPath ? scope with { SearchPath = value } : scope with { Role = value };
    }
}
