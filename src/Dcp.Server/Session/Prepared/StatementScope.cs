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

    /// <summary>The parameters from which <see cref="_currentSettings"/> was made; null if it is out of date.</summary>
    private ParameterValues? _sourceParameters;

    /// <summary>The settings that the present transaction has changed.</summary>
    private ParameterValues _localSettings = ParameterValues.Empty;

    /// <summary>A changed setting affects how literals are read, and its SET may not have run yet.</summary>
    private bool _hasPendingLiteralSetting;

    /// <summary>Unknown settings hold until the end of the transaction.</summary>
    private bool _hasUnknownSettings;

    /// <summary>The <see cref="LogicalClock"/> of the client's first temporary object; 0 before it.</summary>
    private long _firstTempObjectAt;

    private StatementTable Table => session.Host.Statements;

    /// <summary>The session's settings, as far as they are known.</summary>
    internal ParseSettings CurrentSettings
    {
        get
        {
            if (_hasPendingLiteralSetting && session.Lease.Server is { Replies.IsBusy: false } server)
                ApplyReportedValues(server);
            if (!ReferenceEquals(_sourceParameters, session.Parameters))
                _currentSettings = _currentSettings.WithSessionValues(this, static (scope, name) =>
                    scope.GetSettingValue(name)
                );
            _sourceParameters = session.Parameters;
            return _currentSettings;
        }
    }

    /// <summary>False if a function or an unconfirmed SET may have changed <see cref="CurrentSettings"/>.</summary>
    internal bool AreSettingsKnown =>
        !_hasUnknownSettings && !_hasPendingLiteralSetting && session.StateTracker is not { ScopeVersion: > 0 };

    /// <summary>The client may have temporary objects, which hide others of their name.</summary>
    private bool MayHaveTempObjects =>
        session.StateTracker is { } tracker
        && ((tracker.PendingEffects | tracker.Pins) & StateEffects.TempObjects) != 0;

    /// <summary>
    /// An earlier request of a pipeline changes how constants are read, and only its response tells what remains.
    /// </summary>
    /// <param name="isParse">The next message prepares a named statement.</param>
    internal bool AwaitsSettings(ServerConnection server, bool isParse)
    {
        if (_hasPendingLiteralSetting && !server.Replies.IsBusy)
            ApplyReportedValues(server);

        return (_hasPendingLiteralSetting || (isParse && session.StateTracker is { ScopeVersion: > 0 }))
            && server.Replies.HasEarlierBatch;
    }

    /// <summary>Creates the client's record of a statement that it prepares now.</summary>
    /// <param name="body">The part of Parse's body after the name.</param>
    internal ClientStatement CreateStatement(
        ClientStatements clientStatements,
        ReadOnlySpan<byte> name,
        ReadOnlySpan<byte> body
    )
    {
        var (rules, settings) = (session.LexerRules, CurrentSettings);
        var dependencies = ParseDependencyScan.Find(body, rules);
        var statement = Intern(body, dependencies);
        return new ClientStatement(clientStatements, name.ToArray(), statement, rules)
        {
            PreparedInRequest = session.Lease.RequestNumber,
            Dependencies = dependencies,
            SettingsAtParse = settings,
            SettingsAtLastAnalysis = settings,
            RunSettings = settings,
            // With transaction_state = ignore, any copy of the statement will do, as in PgBouncer.
            MinCopyParsedAt = session.StateTracker is null ? 0 : LogicalClock.Next(),
        };
    }

    /// <summary>The statement that a Parse of this text would get now.</summary>
    internal Statement Intern(ReadOnlySpan<byte> body) =>
        Intern(body, ParseDependencyScan.Find(body, session.LexerRules));

    /// <summary>
    /// The client can run this copy. It must have been parsed after the client prepared the statement, because the
    /// schema may have changed until then. PostgreSQL may analyze it again at any Bind, with the settings of that
    /// moment, so all clients that share it must have the same.
    /// </summary>
    internal bool CanUseCopy(ClientStatement clientStatement, ServerStatement copy)
    {
        if (session.StateTracker is { } tracker && (tracker.Pins & StateEffects.TempObjects) != 0)
            RecordTempObject();
        return copy.ParsedAt >= Math.Max(clientStatement.MinCopyParsedAt, _firstTempObjectAt)
            && clientStatement.RunSettings is { } settings
            && (
                clientStatement.Dependencies == ParseDependencies.None
                || clientStatement.Statement.IsPrivate
                || (settings.GetDifferenceMask(CurrentSettings) & ParseSettings.GetMask(clientStatement.Dependencies))
                    == 0
            );
    }

    /// <summary>Gives the client's name the statement that fits the session now.</summary>
    /// <param name="body">The statement's text and parameter types.</param>
    internal void SwitchStatement(ClientStatement clientStatement, byte[] body)
    {
        // A statement from another process has only its text.
        if (clientStatement.SettingsAtLastAnalysis is null)
            clientStatement.Dependencies = ParseDependencyScan.Find(body, session.LexerRules);
        clientStatement.RunSettings = CurrentSettings;
        clientStatement.SettingsAtLastAnalysis = clientStatement.SettingsAtLastAnalysis?.AfterRunWith(
            clientStatement.RunSettings
        ) ?? clientStatement.RunSettings;
        var canReuse = clientStatement.Statement.IsPrivate && ReferenceEquals(body, clientStatement.Statement.Body);
        clientStatement.Statement = FindShared(
            body,
            clientStatement.Dependencies,
            clientStatement.SettingsAtLastAnalysis
        ) ?? (canReuse ? clientStatement.Statement : Table.CreatePrivate(body));
    }

    /// <summary>Records a text that the client runs.</summary>
    /// <param name="bindBody">The body of the Bind with its parameters; empty if there is none.</param>
    internal void OnStatement(in SqlAnalysis analysis, ReadOnlySpan<byte> bindBody)
    {
        // Any CREATE has the indirect effect, but it rarely creates a temporary object.
        if (
            (
                (analysis.HasAny(SqlTraits.Dml | SqlTraits.CallsRoutine) ? analysis.AllEffects : analysis.Effects)
                & StateEffects.TempObjects
            ) != 0
        )
            RecordTempObject();

        foreach (var step in analysis.Steps)
        {
            if (step.Kind is StepKind.Set or StepKind.Reset)
                RecordSet(step, bindBody);
            else if (
                step.Kind is StepKind.End or StepKind.RollbackToSavepoint
                || (step.Kind == StepKind.Begin && _hasPendingLiteralSetting)
            )
                ForgetLocalSettings(step.Kind);
        }
    }

    /// <summary>
    /// Forgets the settings of a transaction that has ended. No message of the next one may have been sent yet.
    /// </summary>
    internal void OnTransactionEnded()
    {
        if (_localSettings.Count > 0)
            (_localSettings, _sourceParameters) = (ParameterValues.Empty, null);
        _hasUnknownSettings = _hasPendingLiteralSetting = false;
    }

    private Statement Intern(ReadOnlySpan<byte> body, ParseDependencies dependencies) =>
        (MayHaveTempObjects ? null : FindShared(body, dependencies, CurrentSettings)) ?? Table.CreatePrivate(body);

    /// <summary>The statement for all clients with these settings; null if the client needs one of its own.</summary>
    private Statement? FindShared(ReadOnlySpan<byte> body, ParseDependencies dependencies, ParseSettings parseSettings)
    {
        var (mask, current) = (ParseSettings.GetMask(dependencies), CurrentSettings);

        // An unknown search_path does no harm: PostgreSQL notices another one, and dcp notices other columns.
        if ((dependencies & ParseDependencies.Clock) != 0 || (mask != 0 && !AreSettingsKnown))
            return null;

        var key = current.GetKey(mask | current.NameLookupMask);
        var statement = Table.Intern(
            body,
            (parseSettings.GetDifferenceMask(current) & mask) == 0 ? key : $"{key} after {parseSettings.GetKey(mask)}"
        );

        // The names of other statements in a text are the client's own.
        return statement.StatementReferences.Length == 0 ? statement : null;
    }

    /// <summary>
    /// PostgreSQL analyzes all statements again after a session's first temporary object. On a server, another client
    /// may already have created one.
    /// </summary>
    private void RecordTempObject()
    {
        if (_firstTempObjectAt == 0)
            _firstTempObjectAt = LogicalClock.Next();
    }

    private void RecordSet(in SessionStep step, ReadOnlySpan<byte> bindBody)
    {
        var rules = session.Parameters.Rules;
        var name = step.Name.GetText(bindBody, rules);
        if (name is not null && !SettingNames.AffectsScope(name))
            return;

        if (name is not null && !step.IsUncertain && step.Value.GetText(bindBody, rules) is { } value)
            (_localSettings, _sourceParameters) = (_localSettings.With(name, value), null);
        else if (name is null || !AffectsNameLookup(name))
            _hasUnknownSettings = true;
        _hasPendingLiteralSetting |= name is not null && !AffectsNameLookup(name);
    }

    /// <summary>Handles a statement after which the earlier settings may or may not hold.</summary>
    private void ForgetLocalSettings(StepKind kind)
    {
        foreach (var (name, _) in _localSettings.Items)
            _hasUnknownSettings |= !AffectsNameLookup(name);
        if (kind != StepKind.Begin)
            (_localSettings, _sourceParameters) = (ParameterValues.Empty, null);
    }

    /// <summary>Takes the values that the server has reported, because a SET may give only part of one.</summary>
    private void ApplyReportedValues(ServerConnection server)
    {
        foreach (var (name, _) in _localSettings.Items)
        {
            if (server.IsReported(name) && server.Parameters[name] is { } value)
                _localSettings = _localSettings.With(name, value);
        }

        (_hasPendingLiteralSetting, _sourceParameters) = (false, null);
    }

    /// <summary>Only some versions report search_path, and a first report must not look like a change.</summary>
    private string? GetSettingValue(string name) =>
        _localSettings[name] ?? (AffectsNameLookup(name) ? session.Overrides : session.Parameters)[name];

    private static bool AffectsNameLookup(string name) =>
        SettingNames.AreEqual(name, SettingNames.SearchPath) || ParameterValues.IsRoleSetting(name);
}
