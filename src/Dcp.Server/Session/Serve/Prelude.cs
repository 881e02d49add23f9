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
    private static List<KeyValuePair<string, string?>>? s_changes;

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

    /// <summary>A Bind and an Execute of the unnamed statement.</summary>
    private static ReadOnlySpan<byte> Run => "B\0\0\0\f\0\0\0\0\0\0\0\0"u8 + "E\0\0\0\t\0\0\0\0\0"u8;

    /// <summary>A prelude can do all that this server needs before the client's next request.</summary>
    internal static bool Fits(ClientSession session, ServerConnection server)
    {
        var (wanted, present) = (session.Parameters, server.Parameters);
        return !server.IsCockroach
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
            && session.Prepared.Matches(server.Prepared)
            && session.Channels.Matches(server.Channels)
            && (wanted[SettingNames.SessionUser] ?? present[SettingNames.SessionUser]) is null
            && (((wanted.Rules | present.Rules) & SqlRules.OtherEncoding) == 0 || IsAscii(wanted));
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
        var (wanted, before) = (_session.Parameters, server.Parameters);
        var resets = (server.Dirt & Dirt.Settings) != 0;
        var changes = s_changes ??= [];
        wanted.ListChanges(PresentOf(server, resets), changes);
        _session.Counters.Restores += changes.Count > 0 ? 1 : 0;
        server.OwesReports = resets || wanted.HasRole || before.HasRole;
        foreach (var (name, _) in changes)
        {
            server.OwesReports |= server.IsReported(name);

            // These count from the beginning of a transaction.
            mayJoin &= !name.Contains("transaction_", StringComparison.OrdinalIgnoreCase);
        }

        var joins = mayJoin && !server.OwesReports && server.Dirt == Dirt.None;
        if (!joins)
            Write(server, server.InRecovery == true ? TargetRole.BeginOnStandby : "BEGIN");

        WriteChanges(server, wanted, changes);
        if (!joins)
            Write(server, "COMMIT");

        _session.Lease.Joined = joins ? before : null;
        server.Parameters = server.OwesReports ? WithReported(server, wanted, changes) : wanted;
        server.Statements.DoubtUnnamed();
        server.Dirt = Dirt.None;
        changes.Clear();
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

        _request = null;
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

    private static bool IsAscii(ParameterValues values)
    {
        foreach (var (name, value) in values.Items)
        {
            if (!Ascii.IsValid(name) || !Ascii.IsValid(value))
                return false;
        }

        return true;
    }

    /// <summary>The server's parameters that need no statement if the client has the same.</summary>
    private ParameterValues PresentOf(ServerConnection server, bool resets)
    {
        var (startup, present) = (_session.StartupValues, resets ? server.Defaults : server.Parameters);
        if (!resets || startup is null)
            return startup?.WithoutHidden(server, _session.Parameters, present) ?? present;

        // The database's defaults may have changed since the server's login.
        return present.Where(name => !startup.Has(name));
    }

    private void WriteChanges(
        ServerConnection server,
        ParameterValues wanted,
        List<KeyValuePair<string, string?>> changes
    )
    {
        // A role may not be allowed to change the other settings, so it is reset first and set last.
        if (server.Dirt == Dirt.All)
        {
            foreach (var sql in Cleaning.OfStranger)
                Write(server, sql);

            server.SequencesOf = _session.Id;
        }
        else if (server.OwesReports && server.Parameters.HasRole)
        {
            Write(server, "RESET ROLE");
        }

        if ((server.Dirt & Dirt.Sequences) != 0)
            Write(server, "DISCARD SEQUENCES");

        if ((server.Dirt & Dirt.Settings) != 0)
        {
            Write(server, "RESET ALL");
            Write(server, $"SET seed TO {Cleaning.NewSeed()}");
        }

        foreach (var (name, value) in changes)
        {
            if (!ParameterValues.IsRole(name))
                Write(server, SetOf(name, value));
        }

        if (server.OwesReports && wanted[SettingNames.Role] is { } role)
            Write(server, $"SET ROLE {Quote.Text(role)}");

        if (SignedIdentity.Of(_session, server) is { } identity)
        {
            identity.Write(server);
            server.Unqueued++;
        }
    }

    /// <summary>
    /// The server's parameters after the prelude, with the reported ones as it has last reported them.
    /// </summary>
    private static ParameterValues WithReported(
        ServerConnection server,
        ParameterValues wanted,
        List<KeyValuePair<string, string?>> scratch
    )
    {
        scratch.Clear();
        server.Parameters.ListChanges(wanted, scratch);
        foreach (var (name, value) in scratch)
            wanted = value is not null && server.IsReported(name) ? wanted.With(name, value) : wanted;

        return wanted;
    }

    /// <summary>The statement for a change. SET costs the database a fraction of a query with set_config.</summary>
    private static string SetOf(string name, string? value)
    {
        var list =
            value is null ? null
            : SettingNames.IsList(name) ? ListOf(value)
            : Quote.Text(value);
        if (name.Length <= SettingReader.LongestName && Ascii.IsValid(name) && (value is null || list is not null))
            return list is null ? $"RESET {Quote.Name(name)}" : $"SET {Quote.Name(name)} TO {list}";

        return $"SELECT pg_catalog.set_config({Quote.Text(name)},{(value is null ? "NULL" : Quote.Text(value))},false)";
    }

    /// <summary>The list itself if SET would write it in the same way; otherwise null.</summary>
    private static string? ListOf(string value)
    {
        foreach (var item in value.Split(", "))
        {
            var name = item is ['"', .. var inner, '"'] ? inner : item;
            if (
                name.Length is 0 or > SettingReader.LongestName
                || !Ascii.IsValid(name)
                || Keywords.Identifier(name) != item
            )
                return null;
        }

        return value;
    }

    private static void Write(ServerConnection server, string sql)
    {
        FrontendMessages.WriteParse(server.Connection!, "", sql);
        server.Connection!.Write(Run);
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
