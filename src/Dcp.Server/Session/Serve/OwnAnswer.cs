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
internal static class OwnAnswer
{
    private const int Void = 2278;

    /// <summary>Answers the request in front. False if it needs a server; nothing has happened then.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    internal static bool TryGive(ClientSession session)
    {
        // The first letters of a text rule out nearly all requests. An unnamed Parse has one byte before its text.
        var input = session.Connection.Input;
        return input.Length > 6
            && (
                input[0] == (byte)FrontendCode.Bind
                || QuickScan.MayBeAnswerable(input[(input[0] == (byte)FrontendCode.Query ? 5 : 6)..])
            )
            && session.ToServer.IsBetweenMessages
            && TryRequest(session, input);
    }

    private static bool TryRequest(ClientSession session, ReadOnlySpan<byte> input)
    {
        var rest = input;
        var sql = OneStatement.BodyOf(ref rest, FrontendCode.Query, session.ToServer.LongestQuery);
        return sql.IsEmpty
            ? OneStatement.TryRead(input, session.ToServer.Longest, out var request) && TryBatch(session, request)
            : TryQuery(session, sql, input.Length - rest.Length);
    }

    private static bool TryQuery(ClientSession session, ReadOnlySpan<byte> sql, int length)
    {
        var facts = session.Gears.Read(sql);
        if (sql.IndexOf((byte)0) != sql.Length - 1 || ResultOf(session, facts) is not { } result)
            return false;

        session.UsedStatements?.Mine.ForgetUnnamed();
        Answer(session, facts, result, length, describes: true, format: 0);
        return true;
    }

    private static bool TryBatch(ClientSession session, in OneStatement request)
    {
        if (session.FollowedStatements is not { } statements || (request.Text.IsEmpty && request.Name.IsEmpty))
            return false;

        var facts = request.Text.IsEmpty ? statements.FactsOf(request.Name) : session.Gears.Read(request.Text);
        if (!facts.Has(TextTraits.Answerable))
            return false;

        // The database refuses several statements, and parameters that the statement does not have.
        var commands = 0;
        foreach (var step in facts.Steps)
            commands += step.Tag is null ? 0 : 1;

        var text = request.Text.IsEmpty ? statements.Mine.Find(request.Name)!.Statement.Body : request.Text;
        if (commands != 1 || text[Math.Max(0, text.IndexOf((byte)0))..] is not [0, 0, 0])
            return false;

        if (
            !BindMessage.TryParse(request.Bind, out var bind)
            || bind.Parameters.Count > 0
            || bind.ResultFormats.Count > 1
        )
            return false;

        var format = bind.ResultFormats.Count == 0 ? default : bind.ResultFormats[0];
        if (format is not (0 or 1) || ResultOf(session, facts) is not { } result)
            return false;

        if (!request.Text.IsEmpty)
        {
            statements.KeepUnnamed(facts);
            statements.Mine.SetUnnamed(request.Text);
            BackendMessages.WriteParseComplete(session.Connection);
        }

        BackendMessages.WriteBindComplete(session.Connection);
        if (request.Describes && facts.Steps[0].Kind != StepKind.UnlockAll)
            BackendMessages.WriteNoData(session.Connection);

        Answer(session, facts, result, request.Length, request.Describes, format);
        return true;
    }

    /// <summary>The client's overrides after these statements; null if only a server can tell.</summary>
    private static ParameterValues? ResultOf(ClientSession session, in TextFacts facts)
    {
        var (values, first) = (session.Overrides, session.AtLogin.Overrides);

        // The rights of a role decide what it may set.
        if (
            !facts.Has(TextTraits.Answerable)
            || session.FollowedState is not { Mode: TransactionState.Follow, IsPinned: false }
            || session.AtLogin.Reported.Count == 0
            || values.HasRole
            || first.HasRole
            || session.IsBetweenHosts
            || session.Moving is not null
            || session.Pool!.Welcome.Count == 0
            || session.Connection.IsCongested
        )
            return null;

        foreach (var step in facts.Steps)
        {
            values = step.Kind switch
            {
                StepKind.Set or StepKind.Reset => Changed(session, values, step),
                StepKind.ResetAll => first,
                // Among others, it would be in a transaction block.
                StepKind.DiscardAll => facts.Steps.Length == 1 && session.Channels.IsEmpty ? first : null,
                StepKind.UnlistenAll => session.Channels.IsEmpty ? values : null,
                _ => values,
            };
            if (values is null)
                return null;
        }

        return values;
    }

    private static ParameterValues? Changed(ClientSession session, ParameterValues values, in SessionStep step)
    {
        var (database, name, sets) = (session.Pool!.Database, step.Name.Text!, step.Kind == StepKind.Set);
        if (ParameterValues.IsRole(name))
            return sets ? null : values;

        if (
            step.Name.Text is null
            || step.IsLocal.Text != "false"
            || (sets && step.Value.Text is null)
            || database.Effects.Names.IsCheckedPerSession(name)
            || !database.Accepted.TryFind(session.Pool.User.Name, name, step.Value.Text, out var value)
            || (database.Config.Identity.Setting is { } signed && SettingNames.Is(name, signed))
        )
            return null;

        value = sets ? value : session.AtLogin.Overrides[name];
        return value is null ? values.Without(name) : values.With(name, value);
    }

    /// <summary>The values that a server would report with these overrides.</summary>
    private static ParameterValues ReportedAfter(ClientSession session, ParameterValues overrides)
    {
        var (values, defaults) = (session.Reported, session.Pool!.Defaults);
        if (ReferenceEquals(overrides, session.Overrides))
            return values;

        foreach (var (name, usual) in defaults.Items)
        {
            if (overrides[name] != session.Overrides[name])
                values = values.With(name, overrides[name] ?? usual);
        }

        return values;
    }

    private static void Answer(
        ClientSession session,
        in TextFacts facts,
        ParameterValues result,
        int length,
        bool describes,
        short format
    )
    {
        var client = session.Connection;
        var before = client.Unsent;
        foreach (var step in facts.Steps)
        {
            if (step.Kind is StepKind.DiscardAll or StepKind.DeallocateAll)
            {
                session.Prepared = PreparedTexts.Empty;
                session.UsedStatements?.Mine.Clear();
            }

            if (step.Kind is StepKind.DiscardAll or StepKind.DiscardSequences)
                session.Lease.Sequences.Discard();

            if (step.Name.Text is { } name)
                session.Uses(name);

            if (step.Kind == StepKind.UnlockAll && describes)
                BackendMessages.WriteRowDescription(
                    client,
                    new FieldDescription("pg_advisory_unlock_all", Void, 4, Format: format)
                );

            if (step.Kind == StepKind.UnlockAll)
                BackendMessages.WriteDataRow(client, "");

            if (step.Tag is { } tag)
                BackendMessages.WriteCommandComplete(client, tag);
        }

        ReportedParameters.Tell(session, ReportedAfter(session, result));
        session.Overrides = result;
        BackendMessages.WriteReadyForQuery(client, TransactionStatus.Idle);
        var counters = session.Counters;
        counters.OwnAnswers++;

        counters.Received += length;
        counters.Sent += client.Unsent - before;
        session.RequestedAt = session.Reactor.Now;
        client.Consume(length);
        client.Flush();
    }
}
