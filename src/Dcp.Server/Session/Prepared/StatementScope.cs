using Dcp.Server.Pools;
using Dcp.Server.Sql;
using Dcp.Server.Statements;

namespace Dcp.Server.Session;

/// <summary>
/// Decides which statements a client shares with others. The same text means another table with another search_path,
/// and another moment in another time zone. So clients share a statement only if all settings that matter for its text
/// are known and the same. One for each client.
/// </summary>
internal sealed class StatementScope(ClientSession session)
{
    private ParseSettings _present = ParseSettings.Defaults;

    /// <summary>The parameters from which <see cref="_present"/> was made; null if it is out of date.</summary>
    private ParameterValues? _madeOf;

    /// <summary>The settings that the present transaction has changed.</summary>
    private ParameterValues _local = ParameterValues.Empty;

    /// <summary>One of them is a value for constants, and its statement may not have run yet.</summary>
    private bool _isPending;

    /// <summary>Unknown settings hold until the end of the transaction.</summary>
    private bool _isUnknown;

    /// <summary>The <see cref="LogicalClock"/> of the client's first temporary object; 0 before it.</summary>
    private long _temporarySince;

    private StatementTable Table => session.Host.Statements;

    /// <summary>The session's settings, as far as they are known.</summary>
    internal ParseSettings Present
    {
        get
        {
            if (_isPending && session.Lease.Server is { Replies.IsBusy: false } server)
                Confirm(server);
            if (!ReferenceEquals(_madeOf, session.Parameters))
                _present = _present.Updated(this, static (scope, name) => scope.ValueOf(name));
            _madeOf = session.Parameters;
            return _present;
        }
    }

    /// <summary>The client may have temporary objects, which hide others of their name.</summary>
    private bool MayHaveTemporary =>
        session.FollowedState is { } state && ((state.Seen | state.Pins) & StateEffects.Temporary) != 0;

    /// <summary>Creates the client's record of a statement that it prepares now.</summary>
    /// <param name="body">The part of Parse's body after the name.</param>
    internal ClientStatement Prepare(ClientStatements mine, ReadOnlySpan<byte> name, ReadOnlySpan<byte> body)
    {
        var (rules, settings) = (session.Gears.Rules, Present);
        var dependencies = ParseDependencyScan.Of(body, rules);
        var statement = Intern(body, dependencies);
        return new ClientStatement(mine, name.ToArray(), statement, rules)
        {
            PreparedIn = session.Lease.Answers,
            Dependencies = dependencies,
            ParsedWith = settings,
            RunsWith = settings,
            // With transaction_state = ignore, any copy of the statement will do, as in PgBouncer.
            PreparedAt = session.FollowedState is null ? 0 : LogicalClock.Next(),
        };
    }

    /// <summary>The statement that a Parse of this text would get now.</summary>
    internal Statement Intern(ReadOnlySpan<byte> body) =>
        Intern(body, ParseDependencyScan.Of(body, session.Gears.Rules));

    /// <summary>
    /// The client can run this copy. It must have been parsed after the client prepared the statement, because the
    /// schema may have changed until then. PostgreSQL may analyze it again at any Bind, with the settings of that
    /// moment, so all clients that share it must have the same.
    /// </summary>
    internal bool Accepts(ClientStatement named, ServerStatement copy)
    {
        if (session.FollowedState is { } state && (state.Pins & StateEffects.Temporary) != 0)
            NoteTemporary();
        return copy.ParsedAt >= Math.Max(named.PreparedAt, _temporarySince)
            && named.RunsWith is { } settings
            && (
                named.Dependencies == ParseDependencies.None
                || named.Statement.IsPrivate
                || (settings.Differences(Present) & ParseSettings.MaskOf(named.Dependencies)) == 0
            );
    }

    /// <summary>Gives the client's name the statement that fits the session now.</summary>
    /// <param name="body">The statement's text and parameter types.</param>
    internal void Update(ClientStatement named, byte[] body)
    {
        // A statement from another process has only its text.
        if (named.ParsedWith is null)
            named.Dependencies = ParseDependencyScan.Of(body, session.Gears.Rules);
        named.RunsWith = Present;
        named.ParsedWith = named.ParsedWith?.After(named.RunsWith) ?? named.RunsWith;
        var isKept = named.Statement.IsPrivate && ReferenceEquals(body, named.Statement.Body);
        named.Statement = Shared(body, named.Dependencies, named.ParsedWith)
            ?? (isKept ? named.Statement : Table.CreatePrivate(body));
    }

    /// <summary>Notes a text that the client runs.</summary>
    /// <param name="bind">The body of the Bind with its parameters; empty if there is none.</param>
    internal void See(in TextFacts facts, ReadOnlySpan<byte> bind)
    {
        // Any CREATE has the indirect effect, but it rarely creates a temporary object.
        if (
            ((facts.Has(TextTraits.Data | TextTraits.Routine) ? facts.All : facts.Effects) & StateEffects.Temporary)
            != 0
        )
            NoteTemporary();

        foreach (var step in facts.Steps)
        {
            if (step.Kind is StepKind.Set or StepKind.Reset)
                Set(step, bind);
            else if (step.Kind is StepKind.End or StepKind.Rewind || (step.Kind == StepKind.Begin && _isPending))
                ForgetLocal(step.Kind);
        }
    }

    /// <summary>
    /// Forgets the settings of a transaction that has ended. No message of the next one may have been sent yet.
    /// </summary>
    internal void TransactionOver()
    {
        if (_local.Count > 0)
            (_local, _madeOf) = (ParameterValues.Empty, null);
        _isUnknown = _isPending = false;
    }

    private Statement Intern(ReadOnlySpan<byte> body, ParseDependencies dependencies) =>
        (MayHaveTemporary ? null : Shared(body, dependencies, Present)) ?? Table.CreatePrivate(body);

    /// <summary>The statement for all clients with these settings; null if the client needs one of its own.</summary>
    private Statement? Shared(ReadOnlySpan<byte> body, ParseDependencies dependencies, ParseSettings parsedWith)
    {
        var (mask, present) = (ParseSettings.MaskOf(dependencies), Present);
        var isKnown = !_isUnknown && !_isPending && session.FollowedState is not { ScopeChange: > 0 };
        // An unknown search_path does no harm: PostgreSQL notices another one, and dcp notices other columns.
        if ((dependencies & ParseDependencies.Clock) != 0 || (mask != 0 && !isKnown))
            return null;

        var key = present.Key(mask | present.OfNames);
        var statement = Table.Intern(
            body,
            (parsedWith.Differences(present) & mask) == 0 ? key : $"{key} after {parsedWith.Key(mask)}"
        );

        // The names of other statements in a text are the client's own.
        return statement.Mentions.Length == 0 ? statement : null;
    }

    /// <summary>
    /// PostgreSQL analyzes all statements again after a session's first temporary object. On a server, another client
    /// may have created the first.
    /// </summary>
    private void NoteTemporary()
    {
        if (_temporarySince == 0)
            _temporarySince = LogicalClock.Next();
    }

    private void Set(in SessionStep step, ReadOnlySpan<byte> bind)
    {
        var rules = session.Parameters.Rules;
        var name = step.Name.TextIn(bind, rules);
        if (name is not null && !SettingNames.Rescopes(name))
            return;

        if (name is not null && !step.IsUncertain && step.Value.TextIn(bind, rules) is { } value)
            (_local, _madeOf) = (_local.With(name, value), null);
        else if (name is null || !IsOfNames(name))
            _isUnknown = true;
        _isPending |= name is not null && !IsOfNames(name);
    }

    /// <summary>Handles a statement after which the earlier settings may or may not hold.</summary>
    private void ForgetLocal(StepKind kind)
    {
        foreach (var (name, _) in _local.Items)
            _isUnknown |= !IsOfNames(name);
        if (kind != StepKind.Begin)
            (_local, _madeOf) = (ParameterValues.Empty, null);
    }

    /// <summary>Takes the values that the server has reported, because a SET may give only part of one.</summary>
    private void Confirm(ServerConnection server)
    {
        foreach (var (name, _) in _local.Items)
        {
            if (server.IsReported(name) && server.Parameters[name] is { } value)
                _local = _local.With(name, value);
        }

        (_isPending, _madeOf) = (false, null);
    }

    /// <summary>Only some versions report search_path, and a first report must not look like a change.</summary>
    private string? ValueOf(string name) =>
        _local[name] ?? (IsOfNames(name) ? session.Overrides : session.Parameters)[name];

    private static bool IsOfNames(string name) =>
        SettingNames.Is(name, SettingNames.SearchPath) || ParameterValues.IsRole(name);
}
