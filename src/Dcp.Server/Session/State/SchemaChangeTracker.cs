using Dcp.Server.Pools;
using Dcp.Server.Sql;

namespace Dcp.Server.Session;

/// <summary>Tells the copy of the catalog about the changes that a client's open transaction makes.</summary>
internal struct SchemaChangeTracker
{
    private SchemaChanges? _changes;

    /// <summary>A statement may change the schema in a way that its text does not show.</summary>
    private bool _hasHiddenChange;

    /// <summary>The transaction has a text that is too long to analyze.</summary>
    private bool _hasUnanalyzedSql;

    internal void OnStatement(in SqlAnalysis analysis)
    {
        _hasHiddenChange |=
            analysis.HasAny(SqlTraits.ChangesSchema) && analysis.Details is not { SchemaChanges.Length: > 0 };
        _hasUnanalyzedSql |= analysis.IsTooLong;
    }

    internal void Record(SchemaCache schema, SchemaChange change) => _changes = schema.RecordChange(_changes, change);

    /// <summary>Handles a command tag that shows a change.</summary>
    internal void OnSchemaChanged(SchemaCache schema)
    {
        if (_hasUnanalyzedSql)
            Record(schema, new SchemaChange([NameKey.EveryStatement], StateEffects.Unknown, false));
    }

    /// <summary>Records that no transaction is open, so its changes are committed or rolled back.</summary>
    internal void OnTransactionEnded(ClientSession session)
    {
        if (_changes is not null)
            session.Pool!.Database.Schema.CompleteChanges(_changes);

        if (_hasHiddenChange)
            session.Pool!.Database.Schema.ScheduleRefresh();

        this = default;
    }
}
