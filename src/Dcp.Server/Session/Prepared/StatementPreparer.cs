using Dcp.Server.Pools;
using Dcp.Server.PreparedStatements;
using Dcp.Server.Sql;
using Dcp.Wire;

namespace Dcp.Server.Session;

/// <summary>
/// Gives a server an equivalent of a client's named statement: parsed no earlier than the
/// client did, with the same settings, and with the same parameters and columns.
/// </summary>
internal readonly struct StatementPreparer(ClientSession session, StatementScope scope, ServerConnection server)
{
    private TypeOrigin TypeOrigin => session.Statements!.TypeOrigin;

    /// <summary>Sends the client's own Parse, unless the server has a usable statement.</summary>
    internal void Parse(ClientStatement clientStatement)
    {
        // If a Parse might fail now, it must really be sent, so that the client gets that error.
        if (server.Replies.CanParseSafely && FindUsable(clientStatement) is not null)
        {
            server.Statements.TryTouch(clientStatement.Statement);
            server.Replies.OnSent(
                new PendingRequest
                {
                    Kind = RequestKind.Parse,
                    IsSynthetic = true,
                    ClientStatement = clientStatement,
                }
            );
            return;
        }

        RecordShape(SendParse(clientStatement.Statement, clientStatement), clientStatement);
        ConfirmSettings(clientStatement);
    }

    /// <summary>Sends the client's own Parse with the name that the client chose.</summary>
    /// <param name="mayExist">SQL may have prepared a statement of this name.</param>
    /// <param name="isInView">The server keeps that name for pg_prepared_statements, and gets no shared
    /// statement.</param>
    internal void ParseUnderClientName(
        ClientStatement clientStatement,
        ReadOnlySpan<byte> afterName,
        bool mayExist,
        bool isInView
    )
    {
        session.Counters.ServerParses++;
        new OwnMessages(server, Placement.Instead).Parse(
            clientStatement.Name,
            afterName,
            new() { MayDeallocate = mayExist, ClientStatement = clientStatement }
        );
        ConfirmSettings(clientStatement);
        if (!isInView)
            server.Own.Close(clientStatement.Name);
        RecordShape(isInView ? null : EnsurePrepared(clientStatement), clientStatement);
    }

    /// <summary>
    /// Some drivers take the columns from their first result and never ask again, so dcp has to know them itself.
    /// </summary>
    private void RecordShape(ServerStatement? prepared, ClientStatement clientStatement)
    {
        if (session.StateTracker is not null && HasFixedShape(clientStatement))
            Describe(prepared, clientStatement, rewriter: null);
    }

    /// <summary>After the client's own Parse: asks for the settings that it depends on, if they are in doubt.</summary>
    private void ConfirmSettings(ClientStatement clientStatement)
    {
        var mask = ParseSettings.GetMask(clientStatement.Dependencies & ~ParseDependencies.Names);
        if (mask != 0 && session.StateTracker is not null && !scope.AreSettingsKnown && TryAllowQuery(clientStatement))
            ParseSettingsProbe.Send(server, clientStatement, mask);
    }

    /// <summary>The server statement that a Bind can use as it is; null if there is none.</summary>
    internal ServerStatement? FindUsable(ClientStatement clientStatement) =>
        // A failed transaction can neither replace a server statement nor run a wrong one.
        server.Statements.Find(clientStatement.Statement)
            is { } prepared
        && (server.Replies.IsTransactionFailed || scope.CanUse(clientStatement, prepared))
            ? prepared
            : null;

    /// <summary>
    /// Finds a usable statement, if necessary after switching the client to a statement that fits its session.
    /// </summary>
    internal ServerStatement? FindUsableOrSwitch(ClientStatement clientStatement)
    {
        if (FindUsable(clientStatement) is { } prepared)
            return prepared;
        scope.SwitchStatement(clientStatement, clientStatement.Statement.Body);
        return FindUsable(clientStatement);
    }

    /// <summary>Makes sure that the server has the client's statement.</summary>
    internal ServerStatement EnsurePrepared(ClientStatement clientStatement, ResponseRewriter? rewriter = null)
    {
        if (FindUsableOrSwitch(clientStatement) is { } prepared)
        {
            server.Statements.TryTouch(prepared.Statement);
            return prepared;
        }

        // The types of parameters were fixed at the client's Parse, even if the columns' types have changed since.
        var settingsOverride = ApplyParseSettings(clientStatement);
        rewriter = TypeOrigin.WatchParse(clientStatement) ?? rewriter;
        var typedBody = clientStatement.BuildBodyWithTypes(clientStatement.Statement.Body);
        prepared = SendParse(clientStatement.Statement, null, rewriter, typedBody);
        settingsOverride?.End();
        if (clientStatement.HasNoColumns && HasFixedShape(clientStatement))
            (prepared.ShapeHash, prepared.ParameterTypes) = (clientStatement.ShapeHash, clientStatement.ParameterTypes);
        return prepared;
    }

    /// <summary>Makes sure that the server has one of dcp's own statements.</summary>
    internal void EnsurePrepared(Statement statement)
    {
        if (!server.Statements.TryTouch(statement))
            SendParse(statement, null);
    }

    /// <summary>
    /// Prepares another text for one execution, with the types in which the client encodes its parameters. The server
    /// closes it before its next Parse.
    /// </summary>
    /// <param name="clientStatement">The statement that it stands for; null for the unnamed one.</param>
    internal Statement PrepareSubstitute(ClientStatement? clientStatement, byte[] body)
    {
        var substitute = session.Host.Statements.CreatePrivate(body);
        var rewriter = clientStatement is null ? null : TypeOrigin.WatchParse(clientStatement);
        SendParse(substitute, null, rewriter, clientStatement?.BuildBodyWithTypes(body));
        server.Statements.Invalidate(substitute);
        return substitute;
    }

    /// <summary>The server has to prepare and describe the statement before the client can use it.</summary>
    internal bool IsMissing(ClientStatement clientStatement) =>
        clientStatement.ShapeHash != ResultShape.Unknown
        && FindUsable(clientStatement) is null
        && !clientStatement.HasNoColumns;

    /// <summary>Has the server describe its statement, to compare it with the client's statement.</summary>
    internal ServerStatement RequestShape(ClientStatement clientStatement, ResponseRewriter? rewriter)
    {
        var prepared = EnsurePrepared(clientStatement, rewriter);
        Describe(prepared, clientStatement: null, rewriter);
        return prepared;
    }

    /// <summary>
    /// Sends a Parse under the client's own name. dcp does not compare the columns of such an alias. It is parsed with
    /// the original search_path, so that the server itself notices if the present one changes them.
    /// </summary>
    internal void ParseAlias(ClientStatement clientStatement, ResponseRewriter? rewriter = null)
    {
        var settingsOverride =
            clientStatement.SettingsAtParse is { } settingsAtParse
            && settingsAtParse.HasOtherSearchPath(scope.CurrentSettings)
                ? ApplyParseSettings(clientStatement, settingsAtParse, ParseDependencies.Names)
                : ApplyParseSettings(clientStatement);
        new OwnMessages(server, rewriter: rewriter).Parse(clientStatement.Name, clientStatement.Statement.Body);
        settingsOverride?.End();
    }

    /// <summary>
    /// True if the server has to describe a server statement before the client can use it. One with other parameters or
    /// columns is parsed again first, because it may stem from another client's search_path or uncommitted change.
    /// </summary>
    internal bool NeedsDescription(ClientStatement clientStatement)
    {
        if (clientStatement.ShapeHash == ResultShape.Unknown || server.Replies.IsTransactionFailed)
            return false;
        if (FindUsableOrSwitch(clientStatement) is not { } prepared)
            return !(clientStatement.HasNoColumns && HasFixedShape(clientStatement));
        if (prepared.ShapeHash == ResultShape.Unknown)
            return true;
        if (ResultShape.Matches(clientStatement.ShapeHash, prepared.ShapeHash))
            return false;

        // Another client's Parse has found other types for the parameters.
        if (
            !clientStatement.ParameterTypes.AsSpan().SequenceEqual(prepared.ParameterTypes)
            && clientStatement.BuildBodyWithTypes(clientStatement.Statement.Body) is { } typedBody
        )
        {
            scope.SwitchStatement(clientStatement, typedBody);
            return NeedsDescription(clientStatement);
        }

        if (clientStatement.LastReparseRequestNumber == session.Lease.RequestNumber)
            return false;
        clientStatement.LastReparseRequestNumber = session.Lease.RequestNumber;
        clientStatement.MinParseTick = LogicalClock.Next();
        return true;
    }

    /// <summary>After <see cref="NeedsDescription"/>: the columns differ from those that the client prepared.</summary>
    internal bool HasShapeChanged(ClientStatement clientStatement)
    {
        if (
            server.Replies.IsTransactionFailed
            || FindUsable(clientStatement) is not { ShapeHash: not ResultShape.Unknown } prepared
            || ResultShape.Matches(clientStatement.ShapeHash, prepared.ShapeHash)
        )
            return false;
        clientStatement.Statement.IsRetired = true;
        TypeOrigin.OnShapeChanged(prepared);
        return true;
    }

    /// <summary>PostgreSQL refuses to change the statement's columns. Those of FETCH or EXECUTE may change.</summary>
    internal bool HasFixedShape(ClientStatement clientStatement) =>
        clientStatement.GetAnalysis(session.LexerRules, session.SchemaEffects).HasAny(SqlTraits.Dml);

    /// <summary>
    /// Gives the session the settings with which the client prepared the statement, until the returned override is
    /// ended; null if none is needed or possible.
    /// </summary>
    private ParseSettingsOverride? ApplyParseSettings(ClientStatement clientStatement) =>
        clientStatement.SettingsAtLastAnalysis?.AfterRunWith(scope.CurrentSettings) is { } settings
            ? ApplyParseSettings(clientStatement, settings, ParseDependencies.None)
            : null;

    private ParseSettingsOverride? ApplyParseSettings(
        ClientStatement clientStatement,
        ParseSettings settings,
        ParseDependencies extraDependencies
    )
    {
        var changedMask =
            settings.GetDifferenceMask(scope.CurrentSettings)
            & ParseSettings.GetMask(clientStatement.Dependencies | extraDependencies);
        // Without set_config, dcp can only return to values that it knows. A Bind uses the present search_path anyway.
        if (!scope.AreSettingsKnown && server.Pool.Refusals.Has(PoolRefusals.SetConfig))
            changedMask &= ~ParseSettings.GetMask(ParseDependencies.Names);
        else if (!scope.AreSettingsKnown)
            changedMask |= ParseSettings.GetMask(clientStatement.Dependencies);

        return changedMask == 0 || !TryAllowQuery(clientStatement)
            ? null
            : new ParseSettingsOverride(
                server,
                [.. settings.GetItems(changedMask)],
                scope.CurrentSettings.GetItems(changedMask)
            );
    }

    /// <summary>dcp's query can go next to the Parse of this statement only if that takes the snapshot too.</summary>
    private bool TryAllowQuery(ClientStatement clientStatement)
    {
        if (!HasFixedShape(clientStatement) || !server.Dialect.CanInterleavePortals)
            return false;

        server.FirstSnapshot.Allow();
        return true;
    }

    /// <param name="prepared">Null if the server has the statement under the client's name.</param>
    /// <param name="clientStatement">The client's statement that has this description; null if it is only
    /// compared.</param>
    private void Describe(ServerStatement? prepared, ClientStatement? clientStatement, ResponseRewriter? rewriter)
    {
        var name = prepared is null ? clientStatement!.Name : prepared.Statement.ServerName;
        new OwnMessages(server, rewriter: rewriter).Describe(
            ObjectKind.Statement,
            name,
            new() { ServerStatement = prepared, ClientStatement = clientStatement }
        );
    }

    /// <summary>Sends a Parse that replaces the server statement.</summary>
    /// <param name="clientStatement">The client's statement if the Parse is its own; null if it must not see the
    /// reply.</param>
    /// <param name="typedBody">The statement's body with the types of all parameters; null to send it as it is.</param>
    private ServerStatement SendParse(
        Statement statement,
        ClientStatement? clientStatement,
        ResponseRewriter? rewriter = null,
        byte[]? typedBody = null
    )
    {
        if (server.Statements.Find(statement) is { } replaced)
        {
            server.Statements.Remove(statement);
            server.Own.Close(statement.ServerName, new() { Statement = statement, ServerStatement = replaced });
        }

        TypeOrigin.OnParse(server);
        server.CloseOldestStatements(session.Host.Settings.MaxPreparedStatements);
        session.Counters.ServerParses++;
        new OwnMessages(server, clientStatement is null ? Placement.Within : Placement.Instead, rewriter).Parse(
            statement.ServerName,
            typedBody ?? statement.Body,
            new() { Statement = statement, ClientStatement = clientStatement }
        );
        return server.Statements.Add(statement, LogicalClock.Next());
    }
}

/// <summary>
/// Gives a session earlier settings for one Parse, within the client's batch. One query reads the present values, and
/// sets one setting for each row that is fetched: first to the earlier values, and after the Parse back again. The
/// settings are transaction-local, so an error also restores them. Where set_config is refused, SET LOCAL is used.
/// </summary>
internal sealed class ParseSettingsOverride : InlineQuery
{
    private readonly int _settingCount;

    /// <summary>The values to set at the end; null if the query does that.</summary>
    private readonly (string Name, string? Value)[]? _currentSettings;

    /// <summary>Sets these values, where null is the default, until <see cref="End"/>.</summary>
    internal ParseSettingsOverride(
        ServerConnection server,
        (string Name, string? Value)[] settings,
        IEnumerable<(string Name, string? Value)> currentSettings
    )
        : base(server)
    {
        if (server.Pool.Refusals.Has(PoolRefusals.SetConfig))
        {
            _currentSettings = [.. currentSettings];
            SetLocal(settings);
            return;
        }

        _settingCount = settings.Length;
        var names = string.Join(',', settings.Select(setting => Quote.Literal(setting.Name)));
        var parseValues = string.Join(
            ',',
            settings.Select(setting => setting.Value is { } value ? Quote.Literal(value) : "NULL")
        );
        var currentValues = FormatCurrentValues(settings.Select(setting => setting.Name));
        Own.OpenPortal(
            $"SELECT pg_catalog.set_config(n,v,true) FROM ROWS FROM(pg_catalog.unnest(ARRAY[{names},{names}]),"
                + $"pg_catalog.unnest(ARRAY[{parseValues},{currentValues}])) s(n,v)"
        );
        Fetch(_settingCount);
    }

    /// <summary>Restores the session's own values.</summary>
    internal void End()
    {
        if (_currentSettings is not null)
        {
            SetLocal(_currentSettings);
            return;
        }

        Fetch(_settingCount);
        Own.ClosePortal();
    }

    private void SetLocal((string Name, string? Value)[] settings)
    {
        foreach (var (name, value) in settings)
        {
            if (SetSql.Format(name, value, isLocal: true, mayRespell: true) is { } sql)
                Own.Run(sql);
        }
    }
}

/// <summary>
/// Asks the server for the settings with which it has just parsed a client's statement. dcp does not know them if a
/// function may have changed one earlier in the transaction.
/// </summary>
internal sealed class ParseSettingsProbe : InlineQuery
{
    private readonly ClientStatement _statement;
    private readonly string[] _names;

    private ParseSettingsProbe(ServerConnection server, ClientStatement statement, uint mask)
        : base(server) =>
        (_statement, _names) = (statement, [.. ParseSettings.Defaults.GetItems(mask).Select(setting => setting.Name)]);

    /// <param name="mask">The settings that matter for the statement's text.</param>
    internal static void Send(ServerConnection server, ClientStatement statement, uint mask)
    {
        ParseSettingsProbe probe = new(server, statement, mask);
        probe.Own.OpenPortal($"SELECT {FormatCurrentValues(probe._names)}");
        probe.Fetch(1);
        probe.Own.ClosePortal();
    }

    internal override void OnInternalRow(ReadOnlySpan<byte> body)
    {
        if (!DataRowMessage.TryParse(body, out var row) || _statement.SettingsAtParse is not { } assumed)
            return;

        _statement.SettingsAtParse = _statement.SettingsAtLastAnalysis = assumed.With(_names, row.ToStrings());
    }
}
