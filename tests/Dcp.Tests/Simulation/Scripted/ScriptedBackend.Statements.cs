using System.Globalization;
using System.Net;
using Dcp.Wire;

namespace Dcp.Tests.Simulation.Scripted;

/// <content>The effect of each statement.</content>
internal sealed partial class ScriptedBackend
{
    private readonly TransactionOwnerCheck _ownerCheck = new();

    private async Task QueryAsync(string sql)
    {
        _statements.Remove("");
        _parameters.BeginQuery();
        if (sql == "SELECT pg_catalog.inet_client_port()")
        {
            WriteRow($"{(_database.IsBehindProxy ? 1 : ((IPEndPoint)_connection.RemoteEndPoint!).Port)}");
            WriteReady();
            return;
        }

        _database.Queries.Add(sql);
        if (new ScriptedCatalog(_database).Answer(sql) is var (rows, sqlState, duration))
        {
            await HangIfConfiguredAsync(sql);
            if (duration > TimeSpan.Zero)
                await DelayAsync(duration);
            if (sqlState is null || rows.Length > 0)
                WriteRows(rows);
            if (sqlState is not null)
                Fail(sqlState, "told to fail");
            WriteReady();
            return;
        }

        if (_session.ReportSequences(sql) is { } report)
        {
            BackendMessages.WriteNoticeResponse(_connection, report);
            WriteComplete("DO");
            WriteReady();
            return;
        }

        var statements = ScriptedStatement.Split(ScriptedCatalog.RemoveSetup(sql));
        if (statements.Count == 0)
            ServerMessages.WriteEmptyQueryResponse(_connection);
        foreach (var statement in statements)
        {
            if (!await ExecuteAsync(statement, sendsRowDescription: true))
                break;
        }

        WriteReady();
    }

    private async Task HangIfConfiguredAsync(string sql)
    {
        while (!IsDisconnected && _database.HangOnText is { } text && sql.Contains(text, StringComparison.Ordinal))
            await _signal.WaitAsync();
    }

    private void WriteReady()
    {
        if (Status == TransactionStatus.Idle)
            _portals.Clear();
        _session.EndWrite(commits: !IsDisconnected);
        if (Status == TransactionStatus.Idle && !IsDisconnected)
            WriteNotifications();
        if (!IsDisconnected)
            BackendMessages.WriteReadyForQuery(_connection, Status);
    }

    /// <summary>Executes one statement. Returns false if it failed.</summary>
    private async Task<bool> ExecuteAsync(ScriptedStatement statement, bool sendsRowDescription)
    {
        _database.RecordExecuted(ProcessId, statement.Text);
        if (_database.ChecksTransactionOwners)
            _ownerCheck.Check(statement, Status);
        if (Status == TransactionStatus.Failed && statement.Verb is not ("rollback" or "commit"))
            return FailInAbortedTransaction();
        await HangIfConfiguredAsync(statement.Text);
        if (_session.GetError(statement) is { } sqlState)
            return Fail(sqlState, "told to fail");
        if (!_database.TrySpendResultBytes(statement.ResultBytes))
            return Fail("54000", "the result is too large");
        if (sendsRowDescription && statement.HasRows)
            WriteRowDescription(statement);
        if (_session.Execute(statement, _parameters) is { } row)
            return WriteRows([row]);
        if (ScriptedProbes.GetRows(statement, _parameters, _channels, _sqlPrepared, _database.Schema) is { } rows)
            return WriteRows(rows);
        switch (statement.Verb)
        {
            case "echo":
                return WriteRow(string.Join(' ', statement.Arguments));
            case "pid":
                return WriteRow(ProcessId.ToString(CultureInfo.InvariantCulture));
            case "secret":
                return _database.GetSecretRow(statement) is { } secret
                    ? WriteRows([secret])
                    : WriteComplete("SELECT 0");
            case "notice":
                BackendMessages.WriteNoticeResponse(
                    _connection,
                    ErrorFields.Create("NOTICE", "00000", statement.Argument(0))
                );
                return WriteRow("noticed");
            case "rows":
                return await StreamRowsAsync(statement.IntArgument(0), statement.IntArgument(1));
            case "sleep":
                return await SleepAsync(TimeSpan.FromMilliseconds(statement.IntArgument(0)));
            case "rollback" when statement.Argument(0) == "TO":
                return Fail("3B001", "savepoint does not exist");
            case "commit" when Status == TransactionStatus.InTransaction && _database.ConsumeCommitFailure():
                Status = TransactionStatus.Idle;
                return Fail("40001", "could not serialize access");
            case "begin" or "start" or "commit" or "rollback":
                return ExecuteTransactionControl(statement.Verb);
            case "set_config" or "set" or "reset" or "show" or "discard" or "create":
                return ExecuteSetting(statement);
            case "listen" or "unlisten" or "notify":
                return ExecuteListen(statement);
            case "notes":
                return WriteNotificationCount();
            case "close" or "guard" or "load" or "drop" or "alter":
                return WriteComplete(statement.FixedTag);
            case "deallocate":
                return Deallocate(statement);
            case "prepare":
                return PrepareBySql(statement);
            case "execute":
                return await ExecuteNamedAsync(statement, sendsRowDescription);
            case "copy" when statement.Argument(0) == "out":
                return await CopyOutAsync(statement.IntArgument(1), statement.IntArgument(2));
            case "copy":
                return await CopyInAsync(
                    statement.Arguments is [_, "fail", ..] ? statement.IntArgument(2) : int.MaxValue
                );
            case "update" or "values":
                return ExecuteWithConflicts(statement);
            case "fail":
                return Fail(statement.Argument(0), "told to fail");
            case "die":
                BackendMessages.WriteErrorResponse(
                    _connection,
                    ErrorFields.Fatal(SqlState.AdminShutdown, "terminating connection")
                );
                _connection.Close();
                return false;
            case "crash" when statement.Arguments is ["half"]:
                _connection.Write([(byte)'D', 0, 0, 1, 0, 0, 1]);
                _connection.Close();
                return false;
            case "crash":
                _connection.Abort();
                return false;
            case "nonsense":
                ServerMessages.WriteBindComplete(_connection);
                return WriteComplete("NONSENSE");
            default:
                return Fail(SqlState.SyntaxError, $"syntax error at \"{statement.Verb}\"");
        }
    }

    private bool WriteComplete(string tag)
    {
        BackendMessages.WriteCommandComplete(_connection, tag);
        return true;
    }

    private void WriteRowDescription(ScriptedStatement statement) =>
        BackendMessages.WriteRowDescription(_connection, [.. statement.Columns.Select(_database.Schema.GetField)]);

    private bool WriteRow(string value) => WriteRows(new[] { new[] { value } });

    private bool WriteRows(IEnumerable<string?[]> rows)
    {
        foreach (var row in rows)
            BackendMessages.WriteDataRow(_connection, row);
        return WriteComplete("SELECT");
    }

    private bool Fail(string sqlState, string message)
    {
        if (IsDisconnected)
            return false;
        BackendMessages.WriteErrorResponse(_connection, ErrorFields.Error(sqlState, message));
        _session.EndWrite(commits: false);
        if (Status == TransactionStatus.InTransaction)
            Status = TransactionStatus.Failed;
        return false;
    }

    private async Task<bool> StreamRowsAsync(int count, int size)
    {
        for (var i = 0; i < count && !IsDisconnected; i++)
        {
            BackendMessages.WriteDataRow(_connection, new string((char)('a' + (i % 26)), size));
            await DrainAsync();
        }

        return !IsDisconnected && WriteComplete($"SELECT {count}");
    }

    private async Task<bool> SleepAsync(TimeSpan duration)
    {
        _isSleeping = true;
        _connection.Flush();
        await DelayAsync(duration);
        _isSleeping = false;
        if (!_isCancelled)
            return !IsDisconnected && WriteRow("slept");
        _isCancelled = false;
        return Fail(SqlState.QueryCanceled, "canceling statement due to user request");
    }

    private bool ExecuteTransactionControl(string verb)
    {
        if (verb is "begin" or "start")
        {
            if (Status == TransactionStatus.Idle)
                _parameters.BeginTransaction();
            Status = Status == TransactionStatus.Idle ? TransactionStatus.InTransaction : Status;
            return WriteComplete("BEGIN");
        }

        var isCommit = verb == "commit" && Status == TransactionStatus.InTransaction;
        if (Status != TransactionStatus.Idle)
            ChangeParameters(parameters => parameters.EndTransaction(isCommit));
        Status = TransactionStatus.Idle;
        EndListenTransaction(isCommit);
        return WriteComplete(isCommit ? "COMMIT" : "ROLLBACK");
    }

    private bool ExecuteSetting(ScriptedStatement statement)
    {
        var name = statement.Argument(0);
        switch (statement.Verb)
        {
            case "show":
                return _parameters.TryGet(name, out var currentValue)
                    ? WriteRow(currentValue)
                    : Fail(SqlState.UndefinedObject, $"unrecognized parameter \"{name}\"");
            case "discard" when !statement.IsAll:
                return WriteComplete($"DISCARD {statement.Argument(0)}");
            case "discard":
                DeallocateAll();
                _channels.Clear();
                ChangeParameters(parameters => parameters.ResetAll());
                return WriteComplete("DISCARD ALL");
            case "create" when statement.Argument(0) == "temp" && !_parameters.TryCreateTemporaryTable():
                return Fail(SqlState.FeatureNotSupported, "temporary tables are only supported experimentally");
            case "create":
                return WriteComplete(statement.Argument(0) == "function" ? "CREATE FUNCTION" : "CREATE TABLE");
            case "reset" when _parameters.UsesFollowerReads && (statement.IsAll || name == "transaction_read_only"):
                return Fail(SqlState.SyntaxError, "AS OF SYSTEM TIME specified with READ WRITE mode");
            case "reset":
                ChangeParameters(parameters =>
                {
                    if (statement.IsAll)
                        parameters.ResetAll();
                    else
                        parameters.Reset(name);
                });
                return WriteComplete("RESET");
        }

        string? errorSqlState = null;
        ChangeParameters(parameters =>
        {
            if (statement.Verb == "set" && statement.Argument(1) == "default")
                parameters.Reset(name);
            else
                errorSqlState = parameters.Set(name, statement.Argument(1));
        });
        if (errorSqlState is not null)
            return Fail(errorSqlState, $"invalid value for parameter \"{name}\": \"{statement.Argument(1)}\"");
        return statement.Verb == "set" ? WriteComplete("SET") : WriteRow(statement.Argument(1));
    }

    /// <summary>Applies a change, and sends ParameterStatus for each reported parameter that it changed.</summary>
    private void ChangeParameters(Action<ScriptedParameters> change)
    {
        var oldValues = _parameters.CopyValues();
        change(_parameters);
        foreach (var (name, value) in _parameters.ReportedOnChange)
        {
            if (oldValues[name] != value)
                BackendMessages.WriteParameterStatus(_connection, name, value);
        }
    }
}
