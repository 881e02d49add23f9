using System.Text;
using Dcp.Tests.Simulation.Scripted;
using Dcp.Tests.Wire.Messages;
using Dcp.Wire;

namespace Dcp.Tests.Simulation.Commits;

/// <summary>
/// The protocol of one session on a <see cref="LedgerHost"/>. Like PostgreSQL, it sends its output only at a Sync, a
/// Flush or an error, and it runs all requests that it has received even if their connection is gone.
/// </summary>
internal sealed class LedgerBackend
{
    private readonly LedgerHost _host;
    private readonly LedgerSession _session;
    private readonly Dictionary<string, string> _portals = [];
    private bool _isSkippingToSync;
    private bool _isCanceled;
    private bool _isKilled;

    internal LedgerBackend(LedgerHost host, ServerLink link)
    {
        (_host, Link) = (host, link);
        _session = new(host, this);
    }

    internal ServerLink Link { get; }

    /// <summary>The session is outside of a transaction, and has read nothing since its last ReadyForQuery.</summary>
    internal bool IsIdle { get; private set; }

    internal async Task RunAsync()
    {
        BackendMessages.WriteAuthenticationOk(Link.Output);
        foreach (var (name, value) in _session.Parameters.ReportedAtLogin)
            BackendMessages.WriteParameterStatus(Link.Output, name, value);
        BackendMessages.WriteBackendKeyData(Link.Output, Link.ProcessId, "key!"u8);
        WriteReady();
        while (await Link.ReadAsync() is (not FrontendCode.Terminate and var code, var body) && !_isKilled)
        {
            if (code is FrontendCode.CopyData or FrontendCode.CopyDone or FrontendCode.CopyFail)
                continue;
            if (IsIdle && _host.IsDraining)
            {
                Kill(ErrorFields.Error(SqlState.AdminShutdown, "server is shutting down"));
                break;
            }

            IsIdle = false;
            await HandleAsync(code, body);
        }

        Link.Close();
    }

    /// <summary>Ends the session at once. Without an error, it also loses the output that it has not sent.</summary>
    internal void Kill(ErrorFields? error)
    {
        _isKilled = true;
        if (error is not null)
            WriteError(error);
        Link.Close();
    }

    internal void Cancel()
    {
        _isCanceled = true;
        Link.Signal.Set();
    }

    /// <summary>Spends the time of a statement. Returns false if a cancel request or a kill interrupts it.</summary>
    internal async Task<bool> TryWorkAsync(TimeSpan duration)
    {
        _isCanceled = false;
        if (duration == TimeSpan.Zero)
            return true;
        var isDone = false;
        var timer = Link.Signal.Reactor.Schedule(duration, () =>
        {
            isDone = true;
            Link.Signal.Set();
        });
        while (!isDone && !_isCanceled && !_isKilled)
            await Link.Signal.WaitAsync();
        timer.Cancel();
        return !_isCanceled && !_isKilled;
    }

    /// <summary>Asks for the data of a COPY. Returns false if the connection ends before the data does.</summary>
    internal async Task<bool> TryReceiveCopyAsync()
    {
        ServerMessages.WriteCopyInResponse(Link.Output, default, []);
        Link.Flush();
        while (await Link.ReadAsync() is var (code, _) && !_isKilled)
        {
            if (code is not (FrontendCode.CopyData or FrontendCode.Sync or FrontendCode.Flush))
                return code == FrontendCode.CopyDone;
        }

        return false;
    }

    private async Task HandleAsync(FrontendCode code, byte[] body)
    {
        if (code == FrontendCode.Sync)
        {
            _isSkippingToSync = false;
            if (_session.EndRequest() is { } commitError)
                WriteError(commitError);
            WriteReady();
        }
        else if (code == FrontendCode.Query && !_isSkippingToSync)
        {
            await QueryAsync(Encoding.UTF8.GetString(body.AsSpan(..^1)));
            WriteReady();
        }
        else if (!_isSkippingToSync)
        {
            var error = code == FrontendCode.Execute ? await ExecuteAsync(body) : HandleOther(code, body);
            _isSkippingToSync = error is not null;
            if (error is not null)
                WriteError(error);
        }
    }

    private async Task QueryAsync(string sql)
    {
        _session.Prepared.Remove("");
        if (_host.Schema.GetRows(sql) is { } rows)
        {
            WriteResult(StatementResult.Success("SELECT", rows));
            return;
        }

        RecordSql(sql);
        var statements = ScriptedStatement.Split(sql);
        if (statements.Count == 0)
            BackendMessages.WriteEmptyQueryResponse(Link.Output);
        foreach (var (index, statement) in statements.Index())
        {
            var result = await _session.ExecuteAsync(statement);

            // The implicit transaction commits before the last statement's tag.
            if ((result.Error ?? (index == statements.Count - 1 ? _session.EndRequest() : null)) is { } error)
            {
                WriteError(error);
                return;
            }

            TryWriteRowDescription(statement);
            WriteResult(result);
        }
    }

    private async Task<ErrorFields?> ExecuteAsync(byte[] body)
    {
        Assert.True(ExecuteMessage.TryParse(body, out var execute));
        if (!_portals.TryGetValue(Encoding.UTF8.GetString(execute.Portal), out var sql))
            return ErrorFields.Error("34000", "portal does not exist");
        RecordSql(sql);
        if (ScriptedStatement.Split(sql) is not [var statement])
        {
            BackendMessages.WriteEmptyQueryResponse(Link.Output);
            return null;
        }

        var result = await _session.ExecuteAsync(statement);
        if (result.Error is null)
            WriteResult(result);
        return result.Error;
    }

    private ErrorFields? HandleOther(FrontendCode code, byte[] body)
    {
        switch (code)
        {
            case FrontendCode.Parse when ParseMessage.TryParse(body, out var parse):
                return Parse(Encoding.UTF8.GetString(parse.Statement), Encoding.UTF8.GetString(parse.Sql));
            case FrontendCode.Bind when BindMessage.TryParse(body, out var bind):
                if (!_session.Prepared.TryGetValue(Encoding.UTF8.GetString(bind.Statement), out var sql))
                    return ErrorFields.Error(SqlState.InvalidStatementName, "prepared statement does not exist");
                _portals[Encoding.UTF8.GetString(bind.Portal)] = ScriptedStatement.SubstituteParameters(sql, bind);
                BackendMessages.WriteBindComplete(Link.Output);
                return null;
            case FrontendCode.Describe when NamedMessage.TryParse(body, out var describe):
                return Describe(describe.Kind, Encoding.UTF8.GetString(describe.Name));
            case FrontendCode.Close when NamedMessage.TryParse(body, out var close):
                GetTexts(close.Kind).Remove(Encoding.UTF8.GetString(close.Name));
                BackendMessages.WriteCloseComplete(Link.Output);
                return null;
            case FrontendCode.Flush:
                Link.Flush();
                return null;
            default:
                throw new InvalidOperationException($"dcp sent an invalid {code} message.");
        }
    }

    private ErrorFields? Parse(string name, string sql)
    {
        if (name.Length == 0)
            _session.Prepared.Remove("");
        if (sql.EndsWith("*/ refused", StringComparison.Ordinal))
            return ErrorFields.Error(SqlState.SyntaxError, "syntax error at \"refused\"");
        if (sql.Length > 0 && _session.GetRefusal(sql) == SqlState.InFailedTransaction)
            return ErrorFields.Error(SqlState.InFailedTransaction, "current transaction is aborted");
        if (!_session.Prepared.TryAdd(name, sql))
            return ErrorFields.Error(SqlState.DuplicatePreparedStatement, "prepared statement already exists");
        BackendMessages.WriteParseComplete(Link.Output);
        return null;
    }

    private ErrorFields? Describe(ObjectKind kind, string name)
    {
        if (!GetTexts(kind).TryGetValue(name, out var sql))
            return ErrorFields.Error(SqlState.InvalidStatementName, "statement or portal does not exist");
        if (kind == ObjectKind.Statement)
            ServerMessages.WriteParameterDescription(
                Link.Output,
                [.. Enumerable.Repeat(25, ScriptedStatement.CountParameters(sql))]
            );
        if (ScriptedStatement.Split(sql) is not [var statement] || !TryWriteRowDescription(statement))
            BackendMessages.WriteNoData(Link.Output);
        return null;
    }

    private Dictionary<string, string> GetTexts(ObjectKind kind) =>
        kind == ObjectKind.Statement ? _session.Prepared : _portals;

    private bool TryWriteRowDescription(ScriptedStatement statement)
    {
        if (!statement.HasRows && statement.Verb != "select")
            return false;
        BackendMessages.WriteRowDescription(Link.Output, [.. statement.Columns.Select(FieldDescription.Text)]);
        return true;
    }

    /// <summary>Leaves out dcp's probes and health checks, which would bury the clients' statements.</summary>
    private void RecordSql(string sql)
    {
        if (
            !sql.Contains("pg_catalog.", StringComparison.Ordinal)
            || sql.Contains("set_config", StringComparison.Ordinal)
        )
            Link.Record($"runs {sql}");
    }

    private void WriteResult(StatementResult result)
    {
        foreach (var row in result.Rows)
            BackendMessages.WriteDataRow(Link.Output, row);
        BackendMessages.WriteCommandComplete(Link.Output, result.Tag);
    }

    private void WriteError(ErrorFields error)
    {
        _session.Fail();
        if (Link.IsOpen)
            Link.Record($"sends {error}");
        BackendMessages.WriteErrorResponse(Link.Output, error);
        Link.Flush();
    }

    private void WriteReady()
    {
        IsIdle = _session.Status == TransactionStatus.Idle;
        if (IsIdle)
            _portals.Clear();
        BackendMessages.WriteReadyForQuery(Link.Output, _session.Status);
        Link.Flush();
    }
}
