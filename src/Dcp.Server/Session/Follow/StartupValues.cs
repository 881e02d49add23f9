using System.Text;
using Dcp.Server.Pools;
using Dcp.Server.Sql;
using Dcp.Wire;

namespace Dcp.Server.Session;

/// <summary>
/// The parameters of a client's startup packet. On a connection of its own they would be the session's defaults, which
/// RESET, SET TO DEFAULT and DISCARD ALL restore. dcp's servers were started without them. So dcp sets them again after
/// a RESET, before the client learns that its request is complete, and does not report any other value meanwhile.
/// Settings of connect_query count as startup parameters too.
/// </summary>
internal sealed class StartupValues
{
    /// <summary>Limit of prepared statements that are remembered.</summary>
    private const int MostPrepared = 1000;

    private readonly ParameterValues _values;
    private readonly bool _asks;
    private ParameterValues? _lookedAt;
    private ParameterValues? _lookedAtInitial;
    private bool _isHidden;

    /// <summary>The effect of the present request if it changes a single setting, and what else it may do.</summary>
    private SessionStep? _sole;
    private bool _mayReset;
    private bool _resetsRole;

    /// <summary>The parameters that the server has lost, as far as known.</summary>
    private bool _areAllLost;
    private string? _onlyLost;
    private bool _isRoleLost;

    /// <summary>
    /// Names of the client's prepared statements that may be a RESET, where <see cref="StatementRelay"/> does not
    /// follow them. The value says whether a role may be reset.
    /// </summary>
    private Dictionary<string, bool>? _prepared;

    private StartupValues(ParameterValues values, bool asks)
    {
        _values = values;
        _asks = asks;
    }

    /// <summary>
    /// The server may have lost some of the parameters. They have to be set again before its next request.
    /// </summary>
    internal bool AreLost { get; private set; }

    /// <summary>The parameters, in the database's spelling.</summary>
    internal IReadOnlyList<KeyValuePair<string, string>> Items => _values.Items.ToArray();

    /// <param name="request">The client's startup parameters.</param>
    /// <param name="own">The settings that all servers of the pool have from connect_query.</param>
    /// <param name="asks">The server can be asked which parameters it has lost. Otherwise all are set that it may have
    /// lost.</param>
    internal static StartupValues? Of(RequestedParameters request, ParameterValues own, bool asks)
    {
        var values = request.Defaults;
        foreach (var (name, value) in own.Items)
        {
            if (values[name] is null)
                values = values.With(name, value);
        }

        return values.Count == 0 ? null : new StartupValues(values, asks);
    }

    /// <summary>
    /// The request in front has to wait until the server is quiet, because it may reset parameters, or because an
    /// earlier one has.
    /// </summary>
    /// <param name="body">Empty if it has not arrived whole.</param>
    internal bool Wants(ServerConnection server, FrontendCode type, ReadOnlySpan<byte> body, in TextFacts facts)
    {
        if (AreLost && (server.Replies.IsBusy || CanGive(server)))
            return true;

        return _asks
            && (facts.MayReset || (type == FrontendCode.Bind && _prepared is not null && IsPrepared(body, out _)));
    }

    /// <summary>Notes a Parse for the server, whose statement may be a RESET.</summary>
    internal void Parses(ReadOnlySpan<byte> body, in TextFacts facts)
    {
        if ((!facts.MayReset && _prepared is null) || !StatementHead.TryRead(FrontendCode.Parse, body, out var head))
            return;

        var key = Encoding.UTF8.GetString(head.Name);
        if (!facts.MayReset)
            _prepared!.Remove(key);
        else if (_prepared is not { Count: >= MostPrepared })
            (_prepared ??= [])[key] = _values.HasRole && ResetsRole(facts);
    }

    /// <summary>Notes a Bind for the server.</summary>
    internal void Binds(ReadOnlySpan<byte> body)
    {
        if (_prepared is null || !IsPrepared(body, out var ofRole))
            return;

        _mayReset = true;
        _resetsRole |= ofRole;
    }

    /// <summary>
    /// The text to send instead, if the query may reset parameters and has further statements, which must see them;
    /// null if the query can be sent as it is.
    /// </summary>
    internal RestoringText? Reworded(ReadOnlySpan<byte> sql, in TextFacts facts) =>
        facts.MayReset && !facts.Has(TextTraits.Answerable) ? RestoringText.Of(sql, _values) : null;

    /// <summary>Notes a query that may reset parameters.</summary>
    /// <param name="isAlone">The server runs nothing else until it has answered.</param>
    internal void Runs(in TextFacts facts, bool isAlone)
    {
        if (!facts.MayReset)
            return;

        _mayReset = true;
        _resetsRole |= _values.HasRole && ResetsRole(facts);
        var isSole =
            isAlone
            && facts.Has(TextTraits.Answerable)
            && facts.Steps is [{ Kind: not StepKind.DiscardAll, Name.Text: var name }]
            && (name is null || !(ParameterValues.IsRole(name) || SettingNames.Is(name, SettingNames.Encoding)));
        _sole = isSole ? facts.Steps[0] : null;
    }

    /// <summary>
    /// The text ends with the session's default role (RESET ROLE). The database reports the same for SET ROLE NONE: in
    /// both cases, that there is no role. A change of the session's user also resets the role.
    /// </summary>
    internal static bool ResetsRole(in TextFacts facts)
    {
        var resets = false;
        foreach (var step in facts.Steps)
        {
            if (step.Kind == StepKind.DiscardAll || (step.Name.Text is { } name && ParameterValues.IsRole(name)))
                resets = step.Kind != StepKind.Set;
        }

        return resets;
    }

    /// <summary>Notes that the server has answered, and owes no reply.</summary>
    internal void Answered(ServerConnection server, RelayEvents news)
    {
        var (sole, mayReset, resetsRole) = (_sole, _mayReset, _resetsRole);
        _sole = null;
        _mayReset = _resetsRole = false;
        var isReset = (news & (RelayEvents.Reset | RelayEvents.Discarded)) != 0;
        if (!isReset && !(mayReset && (news & RelayEvents.Set) != 0))
            return;
        if (sole is { } known)
        {
            LoseBy(server, known);
            return;
        }

        if (isReset)
            server.ForgetUnreported();
        _onlyLost = null;
        AreLost = true;
        _isRoleLost |= resetsRole;
        _areAllLost |= (news & RelayEvents.Discarded) != 0;
        _isRoleLost |= _areAllLost;
    }

    internal bool Has(string name) => _values[name] is not null;

    /// <summary>The parameters can be set on the server now.</summary>
    internal bool CanGive(ServerConnection server) =>
        AreLost && server.IsQuiet && server.Replies.Status is TransactionStatus.Idle or TransactionStatus.InTransaction;

    /// <summary>
    /// Sets the parameters again that a RESET has removed. Values that the client has set since, and not reset, stay;
    /// the server is asked which. False if the session has ended; the server is then closed.
    /// </summary>
    internal async Task<bool> GiveAgainAsync(ClientSession session)
    {
        var server = session.Lease.Server!;
        if (!_asks)
        {
            Given();
            return session.Parameters.Matches(server.Parameters) || await Prepare.RunAsync(session);
        }

        StateAnswer answer = new([]);
        ErrorFields? error = null;
        if (!_areAllLost && _onlyLost is null)
            (answer, error) = await StateQuery.AskSettingsAsync(session, server);
        var lost = LostOf(server, answer);
        if (error is null && lost.Count > 0)
            error = await ServerQuery.RunAsync(server, lost.ChangesFrom(ParameterValues.Empty));
        // The server has them now, which no statement of the client shows.
        session.FollowedState?.Ledger?.Doubt();
        if (error is not null)
            return session.Lease.Break("could not restore startup parameters", error);
        foreach (var (name, _) in _values.Items)
        {
            if (!server.IsReported(name) && (lost[name] ?? answer.Settings.GetValueOrDefault(name)) is { } given)
                server.Parameters = server.Parameters.With(name, given);
        }

        Given();
        return true;
    }

    /// <summary>Notes that the client's next server will have all parameters.</summary>
    internal void Given()
    {
        AreLost = _areAllLost = _isRoleLost = false;
        _onlyLost = null;
    }

    /// <summary>
    /// The client has set one of its parameters to the database's default. The database does not report a RESET of such
    /// a parameter, and on a server without the client's value it does not look as if it had been set.
    /// </summary>
    internal bool IsHidden(ServerConnection server, ParameterValues parameters)
    {
        var initial = server.Pool.Initial;
        if (ReferenceEquals(parameters, _lookedAt) && ReferenceEquals(initial, _lookedAtInitial))
            return _isHidden;
        (_lookedAt, _lookedAtInitial, _isHidden) = (parameters, initial, false);
        foreach (var (name, value) in _values.Items)
            _isHidden |= IsHidden(initial, parameters, name, value);
        return _isHidden;
    }

    /// <summary>
    /// Removes the parameters for which <see cref="IsHidden(ServerConnection, ParameterValues)"/> is true.
    /// </summary>
    internal ParameterValues WithoutHidden(ServerConnection server, ParameterValues client, ParameterValues of)
    {
        var initial = server.Pool.Initial;
        foreach (var (name, value) in _values.Items)
        {
            if (IsHidden(initial, client, name, value))
                of = of.Without(name);
        }

        return of;
    }

    /// <summary>If the server does not have this parameter, then because it was reset.</summary>
    internal bool MayBeLost(string name) => _isRoleLost || !ParameterValues.IsRole(name);

    private static bool IsHidden(ParameterValues initial, ParameterValues client, string name, string own) =>
        client[name] is { } present && present != own && initial[name] == present;

    private ParameterValues LostOf(ServerConnection server, StateAnswer answer)
    {
        var lost = ParameterValues.Empty;
        foreach (var (name, value) in _values.Items)
        {
            if (_onlyLost is { } only && !string.Equals(name, only, StringComparison.OrdinalIgnoreCase))
                continue;
            var isThere =
                answer.Settings.ContainsKey(name) || (server.IsReported(name) && server.Parameters[name] == value);
            if (MayBeLost(name) && !isThere)
                lost = lost.With(name, value);
        }

        return lost;
    }

    private void LoseBy(ServerConnection server, SessionStep done)
    {
        if (done.Name.Text is not { } name)
        {
            server.ForgetUnreported();
            // RESET ALL does not change a role.
            _areAllLost |= !_values.HasRole;
            _onlyLost = null;
        }
        else
        {
            server.ForgetUnreported(name);
            if (_values[name] is null)
                return;
            _onlyLost = AreLost ? null : name;
        }

        AreLost = true;
    }

    private bool IsPrepared(ReadOnlySpan<byte> bind, out bool ofRole)
    {
        ofRole = false;
        return StatementHead.TryRead(FrontendCode.Bind, bind, out var head)
            && _prepared!.TryGetValue(Encoding.UTF8.GetString(head.Name), out ofRole);
    }
}
