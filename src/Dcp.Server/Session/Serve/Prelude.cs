using System.Buffers;
using System.Text;
using Dcp.Server.Config;
using Dcp.Server.Pools;
using Dcp.Server.Sql;
using Dcp.Server.Targets;
using Dcp.Wire;

namespace Dcp.Server.Session;

/// <summary>
/// Cleans a server and gives it the client's settings and signed identity, in the packet of the client's request. The
/// statements usually form a transaction of their own, so the client's ROLLBACK does not undo them. They have no Sync,
/// so after an error the database skips the request too. It then runs on another server, which <see cref="Prepare"/>
/// sets up. One for each client that has needed one.
/// </summary>
internal sealed class Prelude
{
    /// <summary>Longest reply to one of the statements, in bytes.</summary>
    private const int LongestReply = 32 * 1024;

    [ThreadStatic]
    private static List<RestoreStep>? s_steps;

    private readonly ClientSession _session;

    /// <summary>A copy of the request, in case it has to run on another server.</summary>
    private byte[]? _request;
    private int _length;
    private bool _isCanceled;

    internal Prelude(ClientSession session)
    {
        _session = session;
        session.Canceled = () => _isCanceled = true;
    }

    /// <summary>The statements are written, and not all are answered.</summary>
    internal bool IsSent => _request is not null;

    /// <summary>
    /// The number of the request's bytes that were sent behind them. The rest waits for their answers.
    /// </summary>
    internal int Taken { get; private set; }

    /// <summary>The request reads pg_prepared_statements, which must not show one of dcp's own.</summary>
    internal bool LeavesNoStatement { get; set; }

    /// <summary>A prelude can do all that this server needs before the client's next request.</summary>
    internal static bool Fits(ClientSession session, ServerConnection server)
    {
        var (wanted, present) = (session.Overrides, server.Overrides);
        return server.Dialect.CanPipelineReset
            && session
                is {
                    Mode: not PoolMode.Session,
                    Moving: null,
                    IsBetweenHosts: false,
                    Subscription: null,
                    Lease.Lost: 0
                }
            && !session.Host.IsSuspended
            && session.ToServer.IsBetweenMessages
            && IsSkippedWhole(session.Connection.Input)
            && (server.Dirt != Dirt.All || (server.Prepared.Count == 0 && server.Channels.IsEmpty))
            && server.Prepared.Serves(session.Prepared)
            && !Prepare.LacksNames(session, server)
            && !MayBeRejected(server.Pool, wanted)
            && session.Channels.Matches(server.Channels)
            && (wanted[SettingNames.SessionUser] ?? present[SettingNames.SessionUser]) is null
            && (((session.Reported.Rules | server.Reported.Rules) & SqlRules.OtherEncoding) == 0 || wanted.IsAscii);
    }

    /// <summary>Writes the statements, unless that has happened. The client's request has to follow at once.</summary>
    /// <param name="mayJoin">
    /// The request is one statement that can share its transaction, which saves the database BEGIN and COMMIT.
    /// </param>
    internal void Send(ServerConnection server, bool mayJoin = false)
    {
        if (IsSent)
            return;

        var input = _session.Connection.Input;
        input.CopyTo(_request = ArrayPool<byte>.Shared.Rent(input.Length));
        (_length, Taken, _isCanceled) = (input.Length, 0, false);
        var (wanted, before) = (_session.Overrides, server.Overrides);
        var steps = s_steps ??= [];
        Plan(server, steps);
        _session.Counters.Restores += wanted.Matches(before) ? 0 : 1;
        var reports = (server.Dirt & Dirt.Settings) != 0;
        foreach (var (sql, name, _, _) in steps)
        {
            reports |= name is null
                ? sql == SettingsRestore.ResetAll
                : server.IsReported(name) || ParameterValues.IsRole(name);

            // These count from the beginning of a transaction.
            mayJoin &= name?.Contains("transaction_", StringComparison.OrdinalIgnoreCase) != true;
        }

        // A function may have deallocated dcp's own statement, and a stranger may have replaced it.
        var mayKeep =
            (server.Dirt & Dirt.Settings) == 0
            && !LeavesNoStatement
            && _session.Host.Settings.MaxPreparedStatements > 0;
        var joins = mayJoin && !reports;
        if (!joins)
            Write(server, new(server.InRecovery == true ? TargetRole.BeginOnStandby : "BEGIN"));

        foreach (var step in steps)
            Write(server, step, mayKeep);

        if (SignedIdentity.Of(_session, server) is { } identity)
        {
            identity.Write(server);
            server.Unqueued++;
        }

        if (!joins)
            Write(server, new("COMMIT"));

        _session.Lease.Joined = joins ? before : null;
        server.OwesReports |= reports;
        server.Restored(wanted, steps);
        server.Statements.DoubtUnnamed();
        server.Dirt = Dirt.None;
        steps.Clear();
    }

    /// <summary>Notes bytes of the request that were sent.</summary>
    internal void Took(int count) => Taken += count;

    /// <summary>
    /// Drops the answers that have arrived. Null if the prelude is over, so that the rest is for the client. NeedInput:
    /// more have to arrive. NeedServer: the prelude has failed, and the lease is over.
    /// </summary>
    internal RelayStep? Receive(ServerConnection server)
    {
        var connection = server.Connection!;
        MessageScanner scanner = new(LongestReply);
        while (server.Unqueued > 0 && scanner.TryWhole(connection.Input, out var length))
        {
            var code = (BackendCode)scanner.Type;
            var body = connection.Input.Slice(MessageScanner.HeaderSize, scanner.BodyLength);
            if (code == BackendCode.ErrorResponse)
                return Fail(server, ErrorFields.TryParse(body, out var error) ? error : null);

            if (code == BackendCode.ParameterStatus && ParameterStatusMessage.TryParse(body, out var status))
                server.Follow(Encoding.UTF8.GetString(status.Name), Encoding.UTF8.GetString(status.Value));
            else if (!server.SkipUnqueued(code))
                server.Cut("unexpected answer from server");

            connection.Consume(length);
        }

        if (server.Unqueued > 0 && connection.Input.Length > LongestReply)
            server.Cut("unexpected answer from server");

        if (server.Unqueued > 0 && connection.IsAlive)
            return RelayStep.NeedInput;

        // It is unknown whether a lost server has run the request.
        if (server.Unqueued > 0)
            connection.Consume(connection.Input.Length);

        End();
        return null;
    }

    /// <summary>Frees the copy of the request.</summary>
    internal void End()
    {
        if (_request is not null)
        {
            _request.AsSpan(0, _length).Clear();
            ArrayPool<byte>.Shared.Return(_request);
        }

        (_request, LeavesNoStatement) = (null, false);
        _session.Lease.Prelude = null;
    }

    /// <summary>
    /// After an error, the database skips all messages up to the next Sync. So the input must not have another request
    /// behind one, and must end with a message after which the database sends its answers.
    /// </summary>
    private static bool IsSkippedWhole(ReadOnlySpan<byte> input)
    {
        while (RetryRequest.TryNext(input, out var type, out _, out input))
        {
            if (type == FrontendCode.Sync || (type == FrontendCode.Query && input.IsEmpty))
                return input.IsEmpty;

            if (type is not (FrontendCode.Query or FrontendCode.Execute) && !StatementHead.IsIn((byte)type))
                return false;
        }

        return false;
    }

    /// <summary>
    /// A failed prelude costs its server, while <see cref="Prepare"/> can drop the value and continue.
    /// </summary>
    private static bool MayBeRejected(Pool pool, ParameterValues wanted)
    {
        foreach (var (name, value) in pool.Rejected.Items)
        {
            if (wanted.Has(name, value))
                return true;
        }

        return false;
    }

    private void Plan(ServerConnection server, List<RestoreStep> steps)
    {
        var present = server.Overrides;
        if (server.Dirt == Dirt.All)
        {
            foreach (var sql in Cleaning.OfStranger)
                steps.Add(new(sql));

            server.SequencesOf = _session.Id;
            present = ParameterValues.Empty;
        }

        if ((server.Dirt & Dirt.Sequences) != 0)
            steps.Add(new("DISCARD SEQUENCES"));

        var resetsAll = (server.Dirt & Dirt.Settings) != 0;
        if (resetsAll)
            steps.Add(new(null, "seed", Cleaning.NewSeed()));

        var rechecks = _session.RoleChosenAt > server.RoleSetAt;
        SettingsRestore.Plan(
            server.Pool.Database.Effects.Names,
            present,
            _session.Overrides,
            steps,
            rechecks,
            resetsAll
        );
    }

    private static void Write(ServerConnection server, in RestoreStep step, bool mayKeep = false)
    {
        SettingsRestore.Write(server, step, mayKeep);
        server.Unqueued++;
    }

    /// <summary>Gives the server up, and puts the request in front again.</summary>
    private RelayStep Fail(ServerConnection server, ErrorFields? error)
    {
        var request = _request.AsSpan(0, Math.Min(Taken, _length));
        server.Replies.Received(BackendCode.ErrorResponse);
        Replay.ForgetPrepared(_session, null, request);
        _session.Rerun?.Break();
        _session.Connection.PutBack(request);
        _session.Gears.Unread();
        _session.Lease.Lost++;
        Serve.LeaveServer(_session, $"could not restore client settings: {error?.Message}");

        // The cancel request was meant for the client's own request, which no server has begun.
        if (_isCanceled && error?.SqlState == SqlState.QueryCanceled)
            Serve.Refuse(_session);

        return RelayStep.NeedServer;
    }
}
