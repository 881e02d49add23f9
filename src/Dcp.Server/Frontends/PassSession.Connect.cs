using System.Net;
using System.Net.Sockets;
using Dcp.Client;
using Dcp.Net;
using Dcp.Server.Config;
using Dcp.Server.Targets;
using Dcp.Wire;

namespace Dcp.Server.Frontends;

/// <content>
/// The time from accept to the server's first byte. Until then the client's bytes are kept, so that a dead server has
/// no effect on the client: the next one receives them from the beginning.
/// </content>
internal sealed partial class PassSession
{
    /// <summary>
    /// Limit of client bytes that are kept for another server. A client that sends more before the first answer stays
    /// with its server.
    /// </summary>
    private const int MostKept = 16 * 1024;

    /// <summary>Time for a client that gets no server to send its first packet.</summary>
    private static readonly TimeSpan s_farewell = TimeSpan.FromSeconds(1);

    private List<Member>? _tried;
    private PassEnd? _cut;
    private PassEnd _lateEnd;
    private long _deadline;
    private int _ahead;

    /// <summary>The connected member, or the last one that could not be reached.</summary>
    internal Member? Asked => Member ?? _tried?[^1];

    /// <summary>The address that the client connected to, according to its PROXY header.</summary>
    private EndPoint? _destination;

    /// <summary>The session's turn in the queue has come. On its reactor.</summary>
    internal bool IsCalled { get; set; }

    internal LinkedListNode<PassSession>? Place { get; set; }

    internal void Call() => Reactor.Post(_signal.Set);

    internal async Task RunAsync()
    {
        try
        {
            await FindServerAsync();
        }
        catch (Exception exception)
        {
            _frontend.LeaveQueue(this);
            Fail(exception);
        }
    }

    private async Task FindServerAsync()
    {
        _client.Owner = _signal;
        if (_config.AcceptProxy && !await ReadHeaderAsync())
            return;
        HasBegun = true;
        _frontend.Began();
        for (var attempts = 0; !_isOver; attempts++)
        {
            if (await ChooseAsync() is not { } member)
                return;
            Retries = attempts;
            if (_tried is [.., var unreached])
                _frontend.Redispatched(unreached);
            var failure = await ConnectAsync(member);
            if (failure is null && await AwaitFirstByteAsync())
                return;
            if (_isOver)
                return;

            LoseServer(member, failure);
            (_tried ??= []).Add(member);
            if (_cut is { } cut)
                Finish(cut);
            else if (!IsClientThere)
                Finish(PassEnd.ClientLeftConnecting);
            else if (attempts >= _config.Retries || failure == SocketError.TooManyOpenSockets)
                await RefuseAsync(failure == SocketError.TimedOut ? PassEnd.ConnectTimeout : PassEnd.NoServer);
        }
    }

    private bool IsClientThere => _client.IsAlive || (_client.InputEnded && !_client.Input.IsEmpty);

    /// <summary>Reads the PROXY header. False if there is none, and the session has ended.</summary>
    private async Task<bool> ReadHeaderAsync()
    {
        SetDeadline(_config.ConnectTimeout, PassEnd.HeaderTimeout);
        while (true)
        {
            var isHeader = ProxyHeader.TryRead(_client.Input, out var length, out var addresses);
            if (_cut is not null || !isHeader || (length == 0 && !_client.IsAlive))
            {
                Finish(_cut ?? PassEnd.BadHeader);
                return false;
            }

            if (length > 0)
            {
                _client.Consume(length);
                _deadline = 0;
                Source = addresses.Source ?? Source;
                _destination = addresses.Destination;
                return true;
            }

            await _signal.WaitAsync();
        }
    }

    /// <summary>Chooses a member and counts a connection to it. Null if the session has ended.</summary>
    private async Task<Member?> ChooseAsync()
    {
        await _frontend.Targets.RefreshAsync();
        SetDeadline(_config.QueueTimeout ?? _config.ConnectTimeout, PassEnd.QueueTimeout);
        while (true)
        {
            if (_cut is { } cut || !IsClientThere)
            {
                _frontend.LeaveQueue(this);
                if (_cut == PassEnd.QueueTimeout && IsClientThere)
                    await RefuseAsync(PassEnd.QueueTimeout);
                else
                    Finish(_cut ?? PassEnd.ClientLeftQueue);
                return null;
            }

            var turn = _frontend.TryTake(
                this,
                new BalanceRequest(_frontend.Hash(Source), Tried: _tried),
                out var member
            );
            if (turn == Turn.Taken)
            {
                _deadline = 0;
                Member = member;
                ChosenAt = Reactor.Now;
                return member;
            }

            if (turn is Turn.None or Turn.QueueFull)
            {
                // Too many clients are already waiting, so no error message is sent.
                if (turn == Turn.None)
                    await RefuseAsync(PassEnd.NoServer);
                else
                    Finish(PassEnd.QueueFull);
                return null;
            }

            await _signal.WaitAsync();
        }
    }

    private async Task<SocketError?> ConnectAsync(Member member)
    {
        if (member.EndPoint is not { } endPoint)
            return SocketError.HostNotFound;
        var result = await Reactor.ConnectAsync(endPoint, _frontend.Sockets, _config.ConnectTimeout);
        if (result.Connection is not { } server)
            return result.Error;
        _server = server;
        server.Owner = _signal;
        ConnectedAt = Reactor.Now;
        _frontend.Targets.Reached(member);
        _ahead = 0;
        if (member.Entry.SendProxy is not ProxyProtocol.None and var version)
            server.Write(ProxyHeader.Write(version, Source, _destination ?? _client.LocalEndPoint));
        server.Flush();
        return null;
    }

    /// <summary>
    /// Waits for the server's first byte. Meanwhile the client's bytes are passed on and kept. True if the two are
    /// linked, or if the session has ended; false if another server should be tried.
    /// </summary>
    private async Task<bool> AwaitFirstByteAsync()
    {
        var server = _server!;
        var limit = _config.IdleLimit;
        SetDeadline(limit, PassEnd.ServerTimeout);
        while (true)
        {
            if (_cut is { } cut)
            {
                Finish(cut);
                return true;
            }

            // Bytes of another protocol may already have had an effect.
            var maySayAgain = _ahead == 0 || StartupBytes.BeginLogin(_client.Input);
            if (server.Error != SocketError.Success && server.Input.IsEmpty && maySayAgain)
                return false;
            if (_client.Error != SocketError.Success)
            {
                Finish(PassEnd.ClientAborted);
                return true;
            }

            var said = _client.Input;
            if (said.Length > _ahead)
            {
                server.Write(said[_ahead..]);
                server.Flush();
                _ahead = said.Length;
                SetDeadline(limit, PassEnd.ServerTimeout);
            }

            var isSilentEnd = server.InputEnded && server.Input.IsEmpty;
            if (isSilentEnd && _client.IsAlive && StartupBytes.BeginLogin(said))
                return false;
            if (
                !server.Input.IsEmpty
                || isSilentEnd
                || server.Error != SocketError.Success
                || _client.InputEnded
                || _ahead >= MostKept
            )
            {
                Received += _ahead;
                _client.Consume(_ahead);
                _deadline = 0;
                BeginRelay();
                return true;
            }

            await _signal.WaitAsync();
        }
    }

    /// <summary>
    /// Sends an error to a PostgreSQL client that gets no server, after its first packet, which it sends at once. libpq
    /// tries its next host after this answer, and a person learns more than from a closed connection.
    /// </summary>
    private async Task RefuseAsync(PassEnd end)
    {
        _cut = null;
        SetDeadline(s_farewell, end);
        while (_client.IsAlive && _cut is null)
        {
            if (StartupBytes.IsStartup(_client.Input))
            {
                BackendMessages.WriteErrorResponse(
                    _client,
                    ErrorFields.Fatal(
                        SqlState.CannotConnectNow,
                        end == PassEnd.QueueTimeout
                            ? $"timed out in the queue of frontend \"{_config.Name}\" (maxconn)"
                            : $"no server is available for frontend \"{_config.Name}\""
                    )
                );
                break;
            }

            if (StartupBytes.AskForEncryption(_client.Input))
            {
                // dcp cannot offer encryption here, so the client continues without it.
                _client.Consume(StartupBytes.RequestLength);
                _client.Write("N"u8);
                _client.Flush();
                continue;
            }

            if (!_client.Input.IsEmpty && !StartupBytes.MayBegin(_client.Input))
                break;
            await _signal.WaitAsync();
        }

        Finish(end);
    }

    /// <param name="failure">Null if the server accepted the connection, but closed it at once.</param>
    private void LoseServer(Member member, SocketError? failure)
    {
        // If dcp cannot open more sockets, the server is not at fault.
        if (failure != SocketError.TooManyOpenSockets)
            _frontend.Targets.Failed(
                member,
                failure is { } error ? ConnectError.TextOf(error, member.EndPoint!) : "closed the connection at once"
            );
        _server?.Abort();
        _server = null;
        Member = null;
        _frontend.Give(member);
    }

    private void SetDeadline(TimeSpan limit, PassEnd end)
    {
        _lateEnd = end;
        _deadline = limit > TimeSpan.Zero ? Reactor.Now + Reactor.ToTicks(limit) : 0;
    }
}
