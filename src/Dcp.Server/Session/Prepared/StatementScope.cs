using Dcp.Server.Pools;
using Dcp.Server.PreparedStatements;
using Dcp.Server.Sql;

namespace Dcp.Server.Session;

/// <summary>
/// Decides which statements a client shares with others. The same text means another table with another search_path,
/// and another moment in another time zone. So clients share a statement only if all settings that matter for its text
/// are known and the same. One for each client.
/// </summary>
internal sealed class StatementScope(ClientSession session)
{
    private ParseSettings _currentSettings = ParseSettings.Defaults;

    /// <summary>The values from which <see cref="_currentSettings"/> was made.</summary>
    private (ParameterValues? Session, ParameterValues? Transaction) _sources;

    /// <summary>The <see cref="LogicalClock"/> of the client's first temporary object; 0 before it.</summary>
    private long _firstTempObjectAt;

    private StatementTable Table => session.Host.Statements;

    /// <summary>The session's settings, as far as they are known.</summary>
    internal ParseSettings CurrentSettings
    {
        get
        {
            var (parameters, scopeValues) = (session.Parameters, session.SettingLog.ScopeValues);
            if (!ReferenceEquals(_sources.Session, parameters) || !ReferenceEquals(_sources.Transaction, scopeValues))
            {
                _currentSettings = _currentSettings.WithSessionValues(session, GetSettingValue);
                _sources = (parameters, scopeValues);
            }

            return _currentSettings;
        }
    }

    /// <summary>False if a function or an unconfirmed SET may have changed <see cref="CurrentSettings"/>.</summary>
    internal bool AreSettingsKnown =>
        session.SettingLog.AreScopeValuesKnown && session.StateTracker is not { MayHaveChangedScope: true };

    /// <summary>The client may have temporary objects, which hide others of their name.</summary>
    private bool MayHaveTempObjects => session.StateTracker is { MayHaveTempObjects: true };

    /// <summary>Creates the client's record of a statement that it prepares now.</summary>
    /// <param name="body">The part of Parse's body after the name.</param>
    internal ClientStatement CreateStatement(
        ClientStatements clientStatements,
        ReadOnlySpan<byte> name,
        ReadOnlySpan<byte> body
    )
    {
        var (rules, settings) = (session.LexerRules, CurrentSettings);
        var known = session.Host.GetStatementStore(session.Reactor).FindByText(body, rules);
        var dependencies = known?.Value.Dependencies ?? ParseDependencyScan.Find(body, rules);
        var statement = known is not null && CanShare(known.Value) ? known.Value.Statement : Intern(body, dependencies);
        var created = clientStatements.Create(name, statement, rules);
        if (known is not null)
            created.Analysis = known.Analysis;
        (created.PreparedInRequest, created.Dependencies) = (session.Lease.RequestNumber, dependencies);
        created.SettingsAtParse = created.SettingsAtLastAnalysis = created.RunSettings = settings;

        // With transaction_state = ignore, any server statement with this text will do, as in PgBouncer.
        created.MinParseTick = session.StateTracker is null ? 0 : LogicalClock.Next();
        return created;
    }

    /// <summary>The statement that a Parse of this text would get now.</summary>
    internal Statement Intern(ReadOnlySpan<byte> body) =>
        Intern(body, ParseDependencyScan.Find(body, session.LexerRules));

    /// <summary>The shared statement that a Parse of this text would get now; null if there is none yet.</summary>
    internal Statement? FindShared(ReadOnlySpan<byte> body) =>
        !MayHaveTempObjects
        && TryGetKey(ParseDependencyScan.Find(body, session.LexerRules), CurrentSettings, out var key)
            ? Table.Find(body, key)
            : null;

    /// <summary>
    /// The client can run this server statement. It must have been parsed after the client prepared the statement,
    /// because the schema may have changed until then. PostgreSQL may analyze it again at any Bind, with the settings
    /// of that moment, so all clients that share it must have the same.
    /// </summary>
    internal bool CanUse(ClientStatement clientStatement, ServerStatement prepared) =>
        prepared.ParseTick >= Math.Max(clientStatement.MinParseTick, _firstTempObjectAt)
        && clientStatement.RunSettings is { } settings
        && (settings.PlannerKey == session.StateTracker?.Planner.GetKey(session) || clientStatement.Statement.IsPrivate)
        && (
            clientStatement.Dependencies == ParseDependencies.None
            || clientStatement.Statement.IsPrivate
            || (settings.GetDifferenceMask(CurrentSettings) & ParseSettings.GetMask(clientStatement.Dependencies)) == 0
        );

    /// <summary>Gives the client's name the statement that fits the session now.</summary>
    /// <param name="body">The statement's text and parameter types.</param>
    internal void SwitchStatement(ClientStatement clientStatement, byte[] body)
    {
        var current = CurrentSettings;
        var settings = clientStatement.SettingsAtLastAnalysis?.AfterRunWith(current) ?? current;
        clientStatement.RunSettings = current;
        clientStatement.SettingsAtLastAnalysis = settings;
        var canReuse = clientStatement.Statement.IsPrivate && ReferenceEquals(body, clientStatement.Statement.Body);
        clientStatement.Statement = InternShared(body, clientStatement.Dependencies, settings)
            ?? (canReuse ? clientStatement.Statement : Table.CreatePrivate(body));
    }

    /// <summary>
    /// Records that the client may have a temporary object. PostgreSQL analyzes all statements again after a session's
    /// first one. On a server, another client may already have created one.
    /// </summary>
    internal void OnTempObject()
    {
        if (_firstTempObjectAt == 0)
            _firstTempObjectAt = LogicalClock.Next();
    }

    /// <summary>A Parse of this definition's text would get its statement now.</summary>
    private bool CanShare(in StatementDefinition known) =>
        !MayHaveTempObjects
        && TryGetKey(known.Dependencies, CurrentSettings, out var key)
        && known.Statement.SettingsKey == key
        && known.Statement.StatementReferences is []
        && Table.IsCurrent(known.Statement);

    private Statement Intern(ReadOnlySpan<byte> body, ParseDependencies dependencies) =>
        (MayHaveTempObjects ? null : InternShared(body, dependencies, CurrentSettings)) ?? Table.CreatePrivate(body);

    /// <summary>The statement for all clients with these settings; null if the client needs one of its own.</summary>
    private Statement? InternShared(ReadOnlySpan<byte> body, ParseDependencies dependencies, ParseSettings settings) =>
        // The names of other statements in a text are the client's own.
        TryGetKey(dependencies, settings, out var key)
        && Table.Intern(body, key) is { StatementReferences: [] } statement
            ? statement
            : null;

    /// <summary>The settings that identify a shared statement. False if the statement cannot be shared.</summary>
    private bool TryGetKey(ParseDependencies dependencies, ParseSettings parseSettings, out string? key)
    {
        var (mask, current) = (ParseSettings.GetMask(dependencies), CurrentSettings);
        key = current.GetKey(mask | current.NameLookupMask | ParseSettings.PlannerMask);
        if ((parseSettings.GetDifferenceMask(current) & mask) != 0)
            key = $"{key} after {parseSettings.GetKey(mask)}";

        // An unknown search_path does no harm: PostgreSQL notices another one, and dcp notices other columns.
        return (dependencies & ParseDependencies.Clock) == 0 && (mask == 0 || AreSettingsKnown);
    }

    /// <summary>Only some versions report search_path, and a first report must not look like a change.</summary>
    private static string? GetSettingValue(ClientSession session, string name) =>
        name == ParseSettings.Planner
            ? session.StateTracker?.Planner.GetKey(session)
            : session.SettingLog.ScopeValues[name]
                ?? (SettingNames.AffectsNameLookup(name) ? session.Overrides : session.Parameters)[name];
}
