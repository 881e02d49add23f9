using System.Buffers;
using System.Text;
using Dcp.Server.Pools;
using Dcp.Server.Sql;
using Dcp.Server.Statements;

namespace Dcp.Server.Session;

/// <summary>
/// The settings that decide how the client's session reads a text that it prepares. The same text means another table
/// with another search_path, and another moment in another time zone. So clients share a prepared statement only if all
/// settings that matter for its text are the same. One for each client.
/// </summary>
internal sealed class StatementScope(ClientSession session)
{
    private static readonly SearchValues<byte> s_literal = SearchValues.Create("'$"u8);

    /// <summary>
    /// The settings from which the next two texts were made: for a statement without literals, and for one with.
    /// </summary>
    private ParameterValues? _madeOf;
    private string? _names;
    private string? _literals;

    /// <summary>The settings that hold until the end of the transaction (SET LOCAL).</summary>
    private ParameterValues _local = ParameterValues.Empty;

    /// <summary>Not 0 if unknown settings hold until the end of the transaction. Nothing is shared then.</summary>
    private long _unknown;
    private long _lastUnknown;

    private bool HasLocal => _unknown != 0 || _local.Count > 0;

    /// <summary>
    /// The settings as one text. Statements with the same text are the same if this is equal. Null if none is set that
    /// matters.
    /// </summary>
    /// <param name="body">The part of Parse's body after the name.</param>
    internal string? Of(ReadOnlySpan<byte> body)
    {
        if (!ReferenceEquals(_madeOf, session.Parameters))
            Make();
        var scope = HasLiteral(body) ? _literals : _names;
        if (!Ascii.IsValid(body) && Value("client_encoding") is { } encoding)
            scope = $"{scope};{encoding}";
        if (_unknown != 0)
            scope = $"{scope};{session.Id} {_unknown}";
        return session.FollowedState is { ScopeChange: > 0 and var change } ? $"{scope} {session.Id} {change}" : scope;
    }

    /// <summary>
    /// The shared statement for this text. A text that mentions other statements is shared only within this client, as
    /// the names are the client's own.
    /// </summary>
    /// <inheritdoc cref="Of"/>
    internal Statement Intern(ReadOnlySpan<byte> body)
    {
        var scope = Of(body);
        var statement = session.Host.Statements.Intern(body, scope);
        return statement.Mentions.Length == 0
            ? statement
            : session.Host.Statements.Intern(body, $"{scope} {session.Id}");
    }

    /// <summary>The statement was certainly prepared with other settings.</summary>
    internal bool Differs(Statement statement) =>
        _unknown == 0
        && session.FollowedState is not { ScopeChange: > 0 }
        && statement.Mentions.Length == 0
        && Of(statement.Body) != statement.Scope;

    /// <summary>Notes a text that the client runs.</summary>
    /// <param name="bind">The body of the Bind with its parameters; empty if there is none.</param>
    internal void See(in TextFacts facts, ReadOnlySpan<byte> bind = default)
    {
        foreach (var step in facts.Steps)
        {
            if (step.Kind == StepKind.End)
                TransactionOver();
            else if (step.Kind is StepKind.Set or StepKind.Reset && step.IsLocal.TruthIn(bind) != false)
                SetLocal(step, bind);
            // It is unknown whether the earlier settings still hold.
            else if (step.Kind is StepKind.Begin or StepKind.Rewind && HasLocal)
                _unknown = ++_lastUnknown;
        }
    }

    /// <summary>
    /// Forgets the settings of a transaction that has ended. No message of the next one may have been sent yet.
    /// </summary>
    internal void TransactionOver()
    {
        if (!HasLocal)
            return;
        _local = ParameterValues.Empty;
        _unknown = 0;
        _madeOf = null;
    }

    private void SetLocal(in SessionStep step, ReadOnlySpan<byte> bind)
    {
        var rules = session.Parameters.Rules;
        var name = step.Name.TextIn(bind, rules);
        if (name is not null && !SettingNames.Rescopes(name))
            return;

        if (name is not null && !step.IsUncertain && step.Value.TextIn(bind, rules) is { } value)
            _local = _local.With(name, value);
        else
            _unknown = ++_lastUnknown;

        _madeOf = null;
    }

    private void Make()
    {
        _madeOf = session.Parameters;
        _names = Value(SettingNames.SearchPath);
        // Without a value of its own the client has the database's search_path, which usually contains "$user".
        if (_names?.Contains("$user", StringComparison.Ordinal) != false)
            _names = Join(_names, SettingNames.OfUsers);
        _names = Join(_names, SettingNames.OfNulls);
        _literals = Join(_names, SettingNames.OfLiterals);
    }

    private string? Join(string? text, string[] names)
    {
        foreach (var name in names)
        {
            if (Value(name) is { } value)
                text = $"{text};{name}={value}";
        }

        return text;
    }

    private string? Value(string name) => _local[name] ?? session.Parameters[name];

    /// <summary>
    /// The text has a literal in quotes or dollar quotes. A dollar with a digit after it is a parameter.
    /// </summary>
    private static bool HasLiteral(ReadOnlySpan<byte> body)
    {
        while (body.IndexOfAny(s_literal) is >= 0 and var at)
        {
            if (
                body[at] == '\''
                || (body[at] == '$' && at + 1 < body.Length && body[at + 1] is < (byte)'0' or > (byte)'9')
            )
                return true;
            body = body[(at + 1)..];
        }

        return false;
    }
}
