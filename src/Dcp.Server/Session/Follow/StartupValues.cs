using System.Text;
using Dcp.Server.Config;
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
/// <param name="values">The client's overrides at the end of its login.</param>
/// <param name="asks">The server can be asked which parameters it has lost. Otherwise all are set that it may have
/// lost.</param>
internal sealed class StartupValues(ParameterValues values, bool asks)
{
    /// <summary>Limit of prepared statements that are remembered.</summary>
    private const int MostPrepared = 1000;

    /// <summary>The effect of the present request if it changes a single setting.</summary>
    private SessionStep? _sole;
    private bool _mayReset;

    /// <summary>The parameters that the server has lost, as far as known.</summary>
    private bool _areAllLost;
    private string? _onlyLost;

    /// <summary>
    /// The parameters whose last change may be a RESET. Their values alone cannot show that: the client may have set
    /// one to the database's default, as in SET app.tenant = ''.
    /// </summary>
    private HashSet<string>? _reset;

    /// <summary>
    /// The parameters whose last change is a SET LOCAL … TO DEFAULT, which ends with the transaction.
    /// </summary>
    private HashSet<string>? _resetLocally;

    /// <summary>The client's prepared statements that may reset a parameter or set an unlisted one, by name.</summary>
    private Dictionary<string, TextFacts>? _prepared;

    /// <summary>
    /// The server may have lost some of the parameters. They have to be set again before its next request.
    /// </summary>
    internal bool AreLost { get; private set; }

    /// <summary>A statement that may reset parameters was sent, and no <see cref="Exchange"/> has ended since.</summary>
    internal bool HasPendingReset { get; set; }

    /// <summary>The parameters, in the database's spelling.</summary>
    internal ParameterValues Values => values;

    /// <summary>
    /// The request in front has to wait until the server is quiet, because it may reset parameters, or because an
    /// earlier one has.
    /// </summary>
    /// <param name="body">Empty if it has not arrived whole.</param>
    internal bool Wants(ServerConnection server, FrontendCode type, ReadOnlySpan<byte> body, in TextFacts facts)
    {
        if (HasPendingReset || (AreLost && (server.Replies.IsBusy || CanGive(server))))
            return true;

        return asks && (MayReset(facts) || (type == FrontendCode.Bind && MayReset(FactsOf(body))));
    }

    /// <summary>Notes a Parse for the server, whose statement may be a RESET.</summary>
    internal void Parses(ReadOnlySpan<byte> body, in TextFacts facts)
    {
        var matters = MayReset(facts) || SetsUnlisted(facts);
        if ((!matters && _prepared is null) || !StatementHead.TryRead(FrontendCode.Parse, body, out var head))
            return;

        var key = Encoding.UTF8.GetString(head.Name);
        if (!matters)
            _prepared!.Remove(key);
        else if (_prepared is not { Count: >= MostPrepared })
            (_prepared ??= [])[key] = facts;
    }

    /// <summary>Notes a Bind for the server.</summary>
    internal void Binds(ServerConnection server, ReadOnlySpan<byte> body)
    {
        if (_prepared is not null)
            Runs(FactsOf(body), isAlone: false, server.Dialect);
    }

    /// <summary>
    /// The text to send instead, if the query may reset parameters and has further statements, which must see them;
    /// null if the query can be sent as it is.
    /// </summary>
    /// <param name="names">Settings that need a privilege are left for afterwards, because the role may lack
    /// it.</param>
    internal RestoringText? Reworded(ReadOnlySpan<byte> sql, in TextFacts facts, KnownNames names) =>
        facts.MayReset && !facts.Has(TextTraits.Answerable)
            ? RestoringText.Of(sql, values.Where(name => !names.NeedsPrivilege(name)))
            : null;

    /// <summary>Notes a statement that is sent.</summary>
    /// <param name="isAlone">The server runs nothing else until it has answered.</param>
    internal void Runs(in TextFacts facts, bool isAlone, Dialect dialect)
    {
        if (facts.Details is null && !facts.CodeMayReset)
            return;

        HasPendingReset |= asks && MayReset(facts);
        foreach (var step in facts.Steps)
            Note(step, dialect);

        if (facts.CodeMayReset)
        {
            (AreLost, _onlyLost) = (true, null);
            var resetsAll = (facts.Indirect & StateEffects.AnySetting) != 0;
            foreach (var name in (facts.Indirect & StateEffects.Resets) == 0 ? [] : values.Names)
            {
                if (
                    (resetsAll && !ParameterValues.IsRole(name))
                    || facts.Details?.Settings.Contains(name, StringComparer.OrdinalIgnoreCase) == true
                )
                    NoteReset(name);
            }
        }

        if (!facts.MayReset)
            return;

        var isSole =
            isAlone
            && !_mayReset
            && facts.Has(TextTraits.Answerable)
            && facts.Steps is [{ Kind: not StepKind.DiscardAll, Name.Text: var only }]
            && (only is null || !(ParameterValues.IsRole(only) || SettingNames.Is(only, SettingNames.Encoding)));
        (_sole, _mayReset) = (isSole ? facts.Steps[0] : null, true);
    }

    /// <summary>Notes a set_config with NULL, which resets a setting without a command tag that says so.</summary>
    internal void ResetsSilently(string name)
    {
        if (!Has(name))
            return;

        (AreLost, _onlyLost) = (true, null);
        NoteReset(name);
    }

    /// <summary>Notes that the server has answered, and owes no reply.</summary>
    internal void Answered(RelayEvents news)
    {
        var (sole, mayReset) = (_sole, _mayReset);
        (_sole, _mayReset) = (null, false);
        var isReset = (news & (RelayEvents.Reset | RelayEvents.Discarded)) != 0;
        if (!isReset && !(mayReset && (news & RelayEvents.Set) != 0))
            return;

        var name = sole?.Name.Text;
        if (name is not null && !Has(name))
            return;

        // RESET ALL does not change a role.
        _areAllLost |= (news & RelayEvents.Discarded) != 0 || (sole is not null && name is null && !values.HasRole);
        (AreLost, _onlyLost) = (true, AreLost ? null : name);
    }

    internal bool Has(string name) => values[name] is not null;

    /// <summary>The last change of this parameter may be a RESET.</summary>
    internal bool MayHaveReset(string name) => AreLost && _reset?.Contains(name) == true;

    /// <summary>A parameter that pg_settings does not list has this value because it was reset.</summary>
    internal bool IsLost(ServerConnection server, string name, string value) =>
        SettingNames.IsUnlisted(name)
        && MayHaveReset(name)
        && (server.Replies.Status != TransactionStatus.Idle || _resetLocally?.Contains(name) != true)
        && (server.Defaults[name] ?? value) == value;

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
        if (!asks)
        {
            Given();
            return session.Overrides.Matches(server.Overrides) || await Prepare.RunAsync(session);
        }

        var (lost, error) = (
            values.Where(name => _areAllLost || SettingNames.Is(name, _onlyLost ?? "")),
            (ErrorFields?)null
        );
        if (!_areAllLost && _onlyLost is null)
        {
            (var answer, error) = await StateQuery.AskSettingsAsync(session, server);
            lost = values.Where(name =>
                SettingNames.IsUnlisted(name)
                    ? IsLost(server, name, answer.Settings.GetValueOrDefault(name, ""))
                    : !answer.Settings.ContainsKey(name)
            );
        }

        var isInBlock = server.Replies.Status != TransactionStatus.Idle;
        error ??= await SettingsRestore.SetAsLoginAsync(server, lost, name =>
            isInBlock && _resetLocally?.Contains(name) == true
        );
        // The server has them now, which no statement of the client shows.
        if (lost.Count > 0)
            session.FollowedState?.Ledger?.Doubt();
        if (error is not null)
            return session.Lease.Break("could not restore startup parameters", error);

        Given();
        return true;
    }

    /// <summary>Notes that the client's next server will have all parameters.</summary>
    internal void Given()
    {
        AreLost = _areAllLost = false;
        _onlyLost = null;
        _reset?.Clear();
        _resetLocally?.Clear();
    }

    private static bool MayReset(in TextFacts facts) => facts.MayReset || facts.CodeMayReset;

    private bool SetsUnlisted(in TextFacts facts)
    {
        foreach (var step in facts.Steps)
        {
            if (step.Name.Text is { } name && SettingNames.IsUnlisted(name) && Has(name))
                return true;
        }

        return false;
    }

    private void Note(in SessionStep step, Dialect dialect)
    {
        // Any change of the session's user changes its role.
        var name = step.Name.Text is { } given && ParameterValues.IsRole(given) ? SettingNames.Role : step.Name.Text;
        if (
            name is not null
            && step is { Kind: StepKind.Reset, IsLocal.Text: "true" }
            && Has(name)
            && _reset?.Contains(name) != true
        )
            (_resetLocally ??= new(StringComparer.OrdinalIgnoreCase)).Add(name);
        else if (step.Kind is StepKind.Reset or StepKind.ResetAll or StepKind.DiscardAll)
            _resetLocally?.RemoveWhere(other => name is null || SettingNames.Is(other, name));

        if (name is not null && step is { Kind: StepKind.Reset, IsUncertain: true })
            ResetsSilently(name);
        else if (name is not null && step.Kind == StepKind.Reset)
            NoteReset(name);
        else if (name is not null && step is { Kind: StepKind.Set, IsUncertain: false })
            _reset?.Remove(name);

        if (step.Kind is not (StepKind.ResetAll or StepKind.DiscardAll))
            return;

        foreach (var other in values.Names)
        {
            if (step.Kind == StepKind.DiscardAll || dialect.ResetAllMayResetRole || !ParameterValues.IsRole(other))
                NoteReset(other);
        }
    }

    private void NoteReset(string name)
    {
        if (Has(name))
            (_reset ??= new(StringComparer.OrdinalIgnoreCase)).Add(name);
    }

    private TextFacts FactsOf(ReadOnlySpan<byte> bind) =>
        _prepared is not null && StatementHead.TryRead(FrontendCode.Bind, bind, out var head)
            ? _prepared.GetValueOrDefault(Encoding.UTF8.GetString(head.Name))
            : default;
}
