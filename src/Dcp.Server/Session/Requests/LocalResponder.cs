using System.Runtime.CompilerServices;
using Dcp.Server.Config;
using Dcp.Server.Pools;
using Dcp.Server.Sql;
using Dcp.Wire;

namespace Dcp.Server.Session;

/// <summary>
/// Answers requests that only change the session of a client without a server: the resets of drivers' pools, and SET
/// with a value that a server has accepted before. Such a client's session is nothing but what dcp knows of it, and its
/// next server gets that.
/// </summary>
internal static class LocalResponder
{
    private const int VoidTypeOid = 2278;

    /// <summary>Answers the next request. False if it needs a server; nothing has happened then.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    internal static bool TryRespond(ClientSession session)
    {
        // The first letters of a text rule out nearly all requests. An unnamed Parse has one byte before its text.
        var input = session.Connection.Input;
        return input.Length > 6
            && (
                input[0] == (byte)FrontendCode.Bind
                || QuickScan.MayBeLocallyAnswerable(input[(input[0] == (byte)FrontendCode.Query ? 5 : 6)..])
            )
            && session.ToServer.IsBetweenMessages
            && TryRespondToRequest(session, input);
    }

    private static bool TryRespondToRequest(ClientSession session, ReadOnlySpan<byte> input)
    {
        var rest = input;
        var sql = SingleStatementBatch.ReadBody(ref rest, FrontendCode.Query, session.ToServer.MaxQueryLength);
        return sql.IsEmpty
            ? SingleStatementBatch.TryRead(input, session.ToServer.MaxLength, out var request)
                && TryRespondToBatch(session, request)
            : TryRespondToQuery(session, sql, input.Length - rest.Length);
    }

    private static bool TryRespondToQuery(ClientSession session, ReadOnlySpan<byte> sql, int length)
    {
        var analysis = session.Planner.Analyze(sql);
        if (sql.IndexOf((byte)0) != sql.Length - 1 || ComputeOverrides(session, analysis) is not { } result)
            return false;

        session.ActiveStatements?.ClientStatements.ClearUnnamed();
        Respond(session, analysis, result, length, hasDescribe: true, format: 0);
        return true;
    }

    private static bool TryRespondToBatch(ClientSession session, in SingleStatementBatch request)
    {
        if (session.TrackedStatements is not { } statements || (request.ParseBody.IsEmpty && request.Name.IsEmpty))
            return false;

        var analysis = request.ParseBody.IsEmpty
            ? statements.GetAnalysis(request.Name)
            : session.Planner.Analyze(request.ParseBody);
        if (!analysis.HasAny(SqlTraits.LocallyAnswerable))
            return false;

        // The database refuses several statements, and parameters that the statement does not have.
        var commandCount = 0;
        foreach (var step in analysis.Steps)
            commandCount += step.Tag is null ? 0 : 1;

        var text = request.ParseBody.IsEmpty
            ? statements.ClientStatements.Find(request.Name)!.Statement.Body
            : request.ParseBody;
        if (commandCount != 1 || text[Math.Max(0, text.IndexOf((byte)0))..] is not [0, 0, 0])
            return false;

        if (
            !BindMessage.TryParse(request.BindBody, out var bind)
            || bind.Parameters.Count > 0
            || bind.ResultFormats.Count > 1
        )
            return false;

        var format = bind.ResultFormats.Count == 0 ? default : bind.ResultFormats[0];
        if (format is not (0 or 1) || ComputeOverrides(session, analysis) is not { } result)
            return false;

        if (!request.ParseBody.IsEmpty)
        {
            statements.CacheUnnamedAnalysis(analysis);
            statements.ClientStatements.SetUnnamed(request.ParseBody);
            BackendMessages.WriteParseComplete(session.Connection);
        }

        BackendMessages.WriteBindComplete(session.Connection);
        if (request.HasDescribe && analysis.Steps[0].Kind != StepKind.UnlockAll)
            BackendMessages.WriteNoData(session.Connection);

        Respond(session, analysis, result, request.Length, request.HasDescribe, format);
        return true;
    }

    /// <summary>The client's overrides after these statements; null if only a server can tell.</summary>
    private static ParameterValues? ComputeOverrides(ClientSession session, in SqlAnalysis analysis)
    {
        var (values, loginOverrides) = (session.Overrides, session.LoginValues.Overrides);

        // The rights of a role decide what it may set.
        if (
            !analysis.HasAny(SqlTraits.LocallyAnswerable)
            || session.StateTracker is not { Mode: SessionStateMode.Follow, IsPinned: false }
            || session.LoginValues.Reported.Count == 0
            || values.HasRole
            || loginOverrides.HasRole
            || session.IsMovingTransaction
            || session.Migration is not null
            || session.Pool!.LoginParameters.Count == 0
            || session.Connection.IsCongested
        )
            return null;

        foreach (var step in analysis.Steps)
        {
            values = step.Kind switch
            {
                StepKind.Set or StepKind.Reset => ApplyStep(session, values, step),
                StepKind.ResetAll => loginOverrides,
                // Among others, it would be in a transaction block.
                StepKind.DiscardAll => analysis.Steps.Length == 1 && session.Channels.IsEmpty ? loginOverrides : null,
                StepKind.UnlistenAll => session.Channels.IsEmpty ? values : null,
                _ => values,
            };
            if (values is null)
                return null;
        }

        return values;
    }

    private static ParameterValues? ApplyStep(ClientSession session, ParameterValues values, in SessionStep step)
    {
        var (database, name, isSet) = (session.Pool!.Database, step.Name.Text!, step.Kind == StepKind.Set);
        if (ParameterValues.IsRole(name))
            return isSet ? null : values;

        if (
            step.Name.Text is null
            || step.IsLocal.Text != "false"
            || (isSet && step.Value.Text is null)
            || database.Schema.Effects.IsCheckedPerSession(name)
            || !database.AcceptedSettings.TryFind(session.Pool.User.Name, name, step.Value.Text, out var value)
            || (database.Config.Identity.Setting is { } identitySetting && SettingNames.AreEqual(name, identitySetting))
        )
            return null;

        value = isSet ? value : session.LoginValues.Overrides[name];
        return value is null ? values.Without(name) : values.With(name, value);
    }

    /// <summary>The values that a server would report with these overrides.</summary>
    private static ParameterValues ComputeReported(ClientSession session, ParameterValues overrides)
    {
        var (values, defaults) = (session.Reported, session.Pool!.Defaults);
        if (ReferenceEquals(overrides, session.Overrides))
            return values;

        foreach (var (name, defaultValue) in defaults.Items)
        {
            if (overrides[name] != session.Overrides[name])
                values = values.With(name, overrides[name] ?? defaultValue);
        }

        return values;
    }

    private static void Respond(
        ClientSession session,
        in SqlAnalysis analysis,
        ParameterValues result,
        int length,
        bool hasDescribe,
        short format
    )
    {
        var client = session.Connection;
        var before = client.UnsentBytes;
        foreach (var step in analysis.Steps)
        {
            if (step.Kind is StepKind.DiscardAll or StepKind.DeallocateAll)
            {
                session.SqlPrepared = SqlPreparedStatements.Empty;
                session.ActiveStatements?.ClientStatements.Clear();
            }

            if (step.Kind is StepKind.DiscardAll or StepKind.DiscardSequences)
                session.Lease.Sequences.Discard();

            if (step.Name.Text is { } name)
                session.RecordSettingUse(name);

            if (step.Kind == StepKind.UnlockAll && hasDescribe)
                BackendMessages.WriteRowDescription(
                    client,
                    new FieldDescription("pg_advisory_unlock_all", VoidTypeOid, 4, Format: format)
                );

            if (step.Kind == StepKind.UnlockAll)
                BackendMessages.WriteDataRow(client, "");

            if (step.Tag is { } tag)
                BackendMessages.WriteCommandComplete(client, tag);
        }

        ReportedParameters.SendChanges(session, ComputeReported(session, result));
        session.Overrides = result;
        BackendMessages.WriteReadyForQuery(client, TransactionStatus.Idle);
        var counters = session.Counters;
        counters.LocalResponses++;

        counters.Received += length;
        counters.Sent += client.UnsentBytes - before;
        session.RequestedAt = session.Reactor.Now;
        client.Consume(length);
        client.Flush();
    }
}
