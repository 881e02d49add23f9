using System.Text;
using Dcp.Tests.Wire.Messages;
using Dcp.Wire;

namespace Dcp.Tests.Simulation.Scripted;

/// <content>The extended protocol, and COPY.</content>
internal sealed partial class ScriptedBackend
{
    private readonly Dictionary<string, string> _statements = [];
    private readonly Dictionary<string, string> _portals = [];
    private bool _isSkippingToSync;

    /// <summary>Names of the statements that are prepared, without the unnamed one.</summary>
    internal IEnumerable<string> StatementNames => _statements.Keys.Where(name => name.Length > 0);

    /// <summary>Drops all prepared statements, as CockroachDB does with those not used for a long time.</summary>
    internal void DropStatements() => _statements.Clear();

    private async Task ServeExtendedAsync(FrontendCode code, byte[] body)
    {
        if (code == FrontendCode.Sync)
        {
            _isSkippingToSync = false;
            WriteReady();
            return;
        }

        if (_isSkippingToSync)
            return;
        if (code == FrontendCode.Execute)
            _isSkippingToSync = !await ExecutePortalAsync(body);
        else
            _isSkippingToSync = !HandleNonExecuteMessage(code, body);
    }

    private bool HandleNonExecuteMessage(FrontendCode code, byte[] body)
    {
        switch (code)
        {
            case FrontendCode.Parse:
                return Parse(body);
            case FrontendCode.Bind:
                return Bind(body);
            case FrontendCode.Describe:
                return Describe(body);
            case FrontendCode.Close:
                if (!NamedMessage.TryParse(body, out var close))
                    return Fail(SqlState.ProtocolViolation, "invalid message format");
                (close.Kind == ObjectKind.Statement ? _statements : _portals).Remove(DecodeUtf8(close.Name));
                if (close.Kind == ObjectKind.Statement)
                    _sqlPrepared.Remove(DecodeUtf8(close.Name));
                BackendMessages.WriteCloseComplete(_connection);
                return true;
            case FrontendCode.Flush:
                return true;
            default:
                return Fail(SqlState.ProtocolViolation, $"unexpected message {code}");
        }
    }

    private bool Parse(byte[] body)
    {
        if (!ParseMessage.TryParse(body, out var parse))
            return Fail(SqlState.ProtocolViolation, "invalid message format");
        var (name, sql) = (DecodeUtf8(parse.Statement), DecodeUtf8(parse.Sql));
        _database.ParseCount++;
        if (name.Length == 0)
            _statements.Remove("");
        if (_database.Schema.GetParseError(sql) is var (sqlState, message))
            return Fail(sqlState, message);
        if (IsBlockedByFailedTransaction(sql))
            return FailInAbortedTransaction();
        if (_statements.ContainsKey(name))
            return Fail(SqlState.DuplicatePreparedStatement, $"prepared statement \"{name}\" already exists");
        _statements[name] = sql;
        BackendMessages.WriteParseComplete(_connection);
        return true;
    }

    private bool Bind(byte[] body)
    {
        if (!BindMessage.TryParse(body, out var bind))
            return Fail(SqlState.ProtocolViolation, "invalid message format");
        if (!TryGetStatement(bind.Statement, out var sql))
            return false;
        if (_database.Schema.GetBindError(DecodeUtf8(bind.Statement), sql, bind.Parameters.Count) is { } error)
            return Fail(error.SqlState, error.Message);
        if (IsBlockedByFailedTransaction(sql))
            return FailInAbortedTransaction();
        _portals[DecodeUtf8(bind.Portal)] = ScriptedStatement.SubstituteParameters(sql, bind);
        ServerMessages.WriteBindComplete(_connection);
        return true;
    }

    private bool Describe(byte[] body)
    {
        if (!NamedMessage.TryParse(body, out var describe))
            return Fail(SqlState.ProtocolViolation, "invalid message format");
        string? sql;
        if (describe.Kind == ObjectKind.Statement)
        {
            if (!TryGetStatement(describe.Name, out sql))
                return false;
        }
        else if (!_portals.TryGetValue(DecodeUtf8(describe.Name), out sql))
        {
            return Fail("34000", $"portal \"{DecodeUtf8(describe.Name)}\" does not exist");
        }

        var rowStatement = ScriptedStatement.Split(sql) is [{ HasRows: true } statement] ? statement : null;
        if (rowStatement is not null && Status == TransactionStatus.Failed)
            return FailInAbortedTransaction();
        if (describe.Kind == ObjectKind.Statement)
            ServerMessages.WriteParameterDescription(
                _connection,
                [.. Enumerable.Repeat(_database.Schema.ParameterType, ScriptedStatement.CountParameters(sql))]
            );
        if (rowStatement is not null)
            WriteRowDescription(rowStatement);
        else
            ServerMessages.WriteNoData(_connection);
        return true;
    }

    private bool TryGetStatement(ReadOnlySpan<byte> name, out string sql)
    {
        var found = _statements.TryGetValue(DecodeUtf8(name), out var text);
        sql = text ?? "";
        return found
            || Fail(
                SqlState.InvalidStatementName,
                name.IsEmpty
                    ? "unnamed prepared statement does not exist"
                    : $"prepared statement \"{DecodeUtf8(name)}\" does not exist"
            );
    }

    private bool IsBlockedByFailedTransaction(string sql) =>
        Status == TransactionStatus.Failed
        && ScriptedStatement.Split(sql) is [{ Verb: not ("rollback" or "commit") }, ..];

    private bool FailInAbortedTransaction() =>
        Fail(
            SqlState.InFailedTransaction,
            "current transaction is aborted, commands ignored until end of transaction block"
        );

    private async Task<bool> ExecutePortalAsync(byte[] body)
    {
        if (!TryGetPortal(body, out var sql))
            return Fail("34000", "portal does not exist");
        if (ScriptedStatement.Split(sql) is [var statement])
            return await ExecuteAsync(statement, sendsRowDescription: false);
        ServerMessages.WriteEmptyQueryResponse(_connection);
        return true;
    }

    private bool TryGetPortal(byte[] body, out string sql)
    {
        sql = "";
        if (!ExecuteMessage.TryParse(body, out var execute))
            return false;
        var found = _portals.TryGetValue(DecodeUtf8(execute.Portal), out var text);
        sql = text ?? "";
        return found;
    }

    private async Task<bool> CopyInAsync(int failAfter)
    {
        ServerMessages.WriteCopyInResponse(_connection, 0);
        _connection.Flush();
        long byteCount = 0;
        for (var messageCount = 0; ; )
        {
            if (await ReadMessageAsync() is not var (code, body))
                return false;
            switch (code)
            {
                case FrontendCode.CopyData when ++messageCount >= failAfter:
                    return Fail("22P02", "invalid input syntax");
                case FrontendCode.CopyData:
                    byteCount += body.Length;
                    break;
                case FrontendCode.CopyDone:
                    return WriteComplete($"COPY {byteCount}");
                case FrontendCode.CopyFail:
                    return Fail(SqlState.QueryCanceled, "COPY from stdin failed");
                case FrontendCode.Flush or FrontendCode.Sync:
                    break;
                default:
                    return Fail(SqlState.ProtocolViolation, $"unexpected message {code} during COPY");
            }
        }
    }

    private async Task<bool> CopyOutAsync(int count, int size)
    {
        ServerMessages.WriteCopyOutResponse(_connection, 0);
        var data = new byte[size];
        for (var i = 0; i < count && !IsDisconnected; i++)
        {
            ServerMessages.WriteCopyData(_connection, data);
            await DrainAsync();
        }

        if (IsDisconnected)
            return false;
        ServerMessages.WriteCopyDone(_connection);
        return WriteComplete($"COPY {count}");
    }

    private static string DecodeUtf8(ReadOnlySpan<byte> bytes) => Encoding.UTF8.GetString(bytes);
}
