using System.Runtime.CompilerServices;
using Dcp.Server.Config;
using Dcp.Server.Pools;
using Dcp.Server.Sql;
using Dcp.Wire;

namespace Dcp.Server.Session;

/// <summary>
/// Tells the pool which taints a client tolerates, and records those that it leaves. A lone BEGIN does not show what
/// its transaction needs. So it gets the server that will probably fit, and moves while it is empty if that was wrong.
/// Only clients of a database with <see cref="TaintSources"/> have one.
/// </summary>
internal sealed class TaintTracker(ClientSession session)
{
    private readonly Tolerations _tolerations = new();

    /// <summary>The bits of the client's own settings, and the objects that they were computed from.</summary>
    private (string[]? Tested, string[]? Defined, ParameterValues? Overrides, UInt128 Bits) _ownSettings;

    private EmptyTransaction _emptyTransaction;
    private PathLayout _path;

    /// <summary>The position of the request for which the present server was chosen.</summary>
    private long _chosenAt;

    /// <summary>The layouts of the client's last two transaction blocks.</summary>
    private (long Last, long Earlier) _blockLayouts;

    private bool _hasHadBlock;
    private bool _hasDefinedUnknownSetting;
    private bool _changesTempBuffers;

    /// <summary>The observed request must not run in its empty transaction on this server.</summary>
    internal bool MustMove { get; private set; }

    private TaintSources Sources => session.Pool!.Database.Schema.Taints;

    private bool IsEnabled => session.IsStateKnown && !session.Pool!.Settings.RestoresLikePgBouncer;

    /// <summary>Sets the tolerations for the client's next request, before it asks for a server.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    internal static void BeforeRent(ClientSession session)
    {
        var sources = session.Pool!.Database.Schema.Taints;
        if (session.PeekRequest().Analysis.Details is { TestedSettings: [_, ..] names })
            sources.AddTests(names);
        if (sources.HasAny || session.Lease.Taints is not null)
            Get(session).ChooseTolerations();
    }

    /// <summary>Records the taints of a statement that is sent.</summary>
    /// <param name="bind">The body of its Bind; empty if there is none.</param>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    internal static void OnStatement(ClientSession session, in SqlAnalysis analysis, ReadOnlySpan<byte> bind)
    {
        if (analysis.Details is { } details)
            RecordSettings(session, details, bind);
        if (session.Lease.Taints is { _tolerations.Layouts: { } layouts } tracker)
            tracker.RecordLayout(layouts, analysis, bind);
    }

    /// <summary>Records the settings that a statement's stored code defines.</summary>
    internal static void OnCodeRun(ClientSession session, SqlDetails details)
    {
        foreach (var name in details.SettingsChangedByCode)
            RecordDefinition(session, name);
        foreach (var name in details.SettingsDefinedByCode)
        {
            RecordDefinition(session, name);
            session.RecordSettingUse(name);
        }
    }

    /// <summary>Gives back an unused server that rejects the client's temp_buffers. The next one will not.</summary>
    internal static StepOutcome LeaveForTempBuffers(ClientSession session)
    {
        var tracker = Get(session);
        session.Lease.ActiveServer.Taints.OnTempTableUsed();
        if (session.Waiter.IsInLogin)
        {
            session.Lease.Return();
            session.Waiter.Tolerations = new() { ChangesTempBuffers = true };
        }
        else
        {
            tracker._changesTempBuffers = true;
            session.ReleaseServer();
        }

        return StepOutcome.LeaseEnded;
    }

    /// <summary>Begins a lease, before the server counts as used.</summary>
    internal void OnRented(ServerConnection server)
    {
        _changesTempBuffers = false;
        if (_tolerations.Layouts is { } layouts && !server.HasServed && session.Mode != PoolMode.Session)
            server.Taints.TrackLayouts(layouts);
    }

    /// <summary>Records the next request for a server, before it is planned. It may be seen several times.</summary>
    internal void ObserveRequest(ServerConnection server, ClientRequest request)
    {
        MustMove = false;
        if (session.ConsumedBytes != _emptyTransaction.End || _emptyTransaction.End == 0)
            return;

        var next = _emptyTransaction.After(session, request);
        if (session.ConsumedBytes != _chosenAt && CanMove(server, request))
        {
            Describe(request, isInBlock: true);
            var fit = _tolerations.GetFit(server);
            MustMove =
                (fit == Fit.None && next.End == 0)
                || (fit == Fit.Spoils && session.Reactor.Now < server.Taints.ReservedUntil);
        }

        if (MustMove)
            return;
        if (next.End == 0)
            (_blockLayouts, _hasHadBlock) = ((_tolerations.Layout, _blockLayouts.Last), true);
        _emptyTransaction = next;
    }

    /// <summary>Ends the empty transaction, which begins again on the client's next server.</summary>
    internal Task<StepOutcome> MoveAsync(ServerConnection server)
    {
        MustMove = false;
        session.Lease.MovedTransaction = new(_emptyTransaction.BeginSql);
        session.ReadRouter?.UndoRouteCount(RouteReason.Transaction);
        session.ReadRouter?.SendToPrimary(RouteReason.Transaction, session.Lease.MovedTransaction);
        return MovedTransaction.LeaveAsync(session, server);
    }

    private static TaintTracker Get(ClientSession session) => session.Lease.Taints ??= new(session);

    private static void RecordSettings(ClientSession session, SqlDetails details, ReadOnlySpan<byte> bind)
    {
        foreach (ref readonly var step in details.Steps.AsSpan())
        {
            if (step.Kind is StepKind.Set or StepKind.Reset)
                RecordDefinition(session, step.Name.GetText(bind, session.LexerRules) ?? DefinedSettings.Any);
        }

        OnCodeRun(session, details);
        if (details.TestedSettings is not [])
            session.Pool!.Database.Schema.Taints.AddTests(details.TestedSettings);
    }

    private static void RecordDefinition(ClientSession session, string name)
    {
        session.Lease.ActiveServer.Taints.OnSettingUsed(name);
        if (name == DefinedSettings.Any)
            Get(session)._hasDefinedUnknownSetting = true;
    }

    private void RecordLayout(RowLayouts layouts, in SqlAnalysis analysis, ReadOnlySpan<byte> bind)
    {
        var taints = session.Lease.ActiveServer.Taints;
        var steps = analysis.Steps;
        var leadingCount = steps.Length - (analysis.Details?.LateStepCount ?? 0);
        var mayCompile = !analysis.HasOnlySteps;
        for (var i = 0; i < steps.Length; i++)
        {
            // Any statement may stand before a late step.
            if (i >= leadingCount && mayCompile)
                _path.RecordUse(taints, layouts);
            _path.Apply(session, layouts, steps[i], bind);
        }

        _path.ApplyCodeToConstants(layouts, analysis.Details);

        if (mayCompile && !(analysis.Details is { EndsWithStep: true } && steps[^1].Kind == StepKind.End))
            _path.RecordUse(taints, layouts);
        _path.ApplyCode(layouts, analysis);
    }

    private bool CanMove(ServerConnection server, ClientRequest request) =>
        (server.Replies.IsBusy || server.Replies.Status == TransactionStatus.InTransaction)
        && session is { RetainsServer: false, StateTracker.NeedsCapture: false, ReadRouter: not { IsOnStandby: true } }
        && !(request.Analysis is { IsPlain: true, Steps: [{ Kind: StepKind.End }] } && request.IsSingleStatement);

    private void ChooseTolerations()
    {
        var (request, lease, lastLayout) = (session.PeekRequest(), session.Lease, _tolerations.Layout);
        (_chosenAt, MustMove, _path) = (session.ConsumedBytes, false, new(session));
        Describe(request, isInBlock: session.IsMovingTransaction);
        _tolerations.ChangesTempBuffers = _changesTempBuffers;
        session.Waiter.Tolerations = _changesTempBuffers || (IsEnabled && Sources.HasAny) ? _tolerations : null;

        // A replay begins with the transaction's earlier requests.
        if (lease.LostTransaction is not null)
            (_tolerations.Settings, _tolerations.Layout) = (GetOwnSettings(), lastLayout);

        var canMove =
            session is { RetainsServer: false, StateTracker: not null, ReadRouter: not { IsOnStandby: true } };
        if (!canMove || session.Waiter.Tolerations is null || lease.LostTransaction is not null)
            _emptyTransaction = default;
        else if (lease.MovedTransaction is null)
            _emptyTransaction = EmptyTransaction.Begin(session, request);
        else if (_emptyTransaction.End != session.ConsumedBytes || _emptyTransaction.After(session, request).End == 0)
            (_emptyTransaction, _blockLayouts, _hasHadBlock) = (
                default,
                (_tolerations.Layout, _blockLayouts.Last),
                true
            );

        if (_emptyTransaction.End == 0)
            return;

        // A new client usually sets its tenant next, and would spoil a server without any.
        _tolerations.ExpectsSettings =
            (!_hasHadBlock || lease.MovedTransaction is not null) && _tolerations.TestedSettings is not [];
        _tolerations.Layout = _blockLayouts.Last == _blockLayouts.Earlier ? _blockLayouts.Last : RowLayouts.None;
    }

    /// <summary>Lets the tolerations describe the client at the request's first statement that runs code.</summary>
    private void Describe(ClientRequest request, bool isInBlock)
    {
        var (sources, path) = (Sources, _path);
        _tolerations.TestedSettings = IsEnabled ? sources.TestedSettings : [];
        _tolerations.Layouts = IsEnabled ? sources.Layouts : null;
        (_tolerations.Settings, _tolerations.ExpectsSettings) = (GetOwnSettings(), false);
        for (var statement = request.Statements; statement.Read(); )
        {
            if (statement.Type == FrontendCode.Parse)
                continue;

            var analysis = statement.Analysis;
            isInBlock |= analysis.LeavesBlockOpen == true;
            if (analysis.Details is { } details)
                AddDefinitions(analysis, details, statement.BindBody, ref path);
            if (analysis.HasOnlySteps)
                continue;

            if (_tolerations.Layouts is null)
                break;

            path.ApplyCodeToConstants(_tolerations.Layouts, analysis.Details);

            // In a block, such a call chooses the tenant for the later statements.
            if (isInBlock)
                path.ApplyCode(_tolerations.Layouts, analysis);
            break;
        }

        // A session may choose any path later.
        _tolerations.Layout =
            _tolerations.Layouts is not { } layouts ? RowLayouts.None
            : session.Mode == PoolMode.Session ? RowLayouts.Mixed
            : path.Find(layouts);
    }

    /// <summary>Tolerates the settings that a text defines before it can test them.</summary>
    private void AddDefinitions(
        in SqlAnalysis analysis,
        SqlDetails details,
        ReadOnlySpan<byte> bind,
        ref PathLayout path
    )
    {
        var tested = _tolerations.TestedSettings;
        UInt128 defined = 0;
        foreach (ref readonly var step in details.Steps.AsSpan(..^details.LateStepCount))
        {
            if (_tolerations.Layouts is { } layouts)
                path.Apply(session, layouts, step, bind);
            if (step.Kind is not (StepKind.Set or StepKind.Reset))
                continue;

            var bits = Tolerations.GetBits(
                tested,
                [step.Name.GetText(bind, session.LexerRules) ?? DefinedSettings.Any]
            );
            defined |= step.IsUncertain ? bits & ~Tolerations.GetBits(tested, details.TestedSettings) : bits;
        }

        // A write's triggers run after its policies and defaults.
        if (analysis.HasAny(SqlTraits.Query | SqlTraits.CallsRoutine))
            defined |=
                (
                    Tolerations.GetBits(tested, details.SettingsChangedByCode)
                    | Tolerations.GetBits(tested, details.SettingsDefinedByCode)
                )
                & ~Tolerations.GetBits(tested, Sources.CachedSettings)
                & ~Tolerations.GetBits(tested, details.TestedSettings);
        _tolerations.Settings |= defined;
    }

    private UInt128 GetOwnSettings()
    {
        var (tested, defined, overrides) = (
            _tolerations.TestedSettings,
            session.DefinedCustomSettings,
            session.Overrides
        );
        if (_hasDefinedUnknownSetting)
            return Tolerations.GetBits(tested, [DefinedSettings.Any]);
        if (_ownSettings.Tested == tested && _ownSettings.Defined == defined && _ownSettings.Overrides == overrides)
            return _ownSettings.Bits;

        var bits = Tolerations.GetBits(tested, defined);
        foreach (var (name, _) in overrides.Items)
            bits |= Tolerations.GetBits(tested, [name]);
        _ownSettings = (tested, defined, overrides, bits);
        return bits;
    }
}
