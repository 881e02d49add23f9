using System.Globalization;
using Dcp.Wire;

namespace Dcp.Tests.Simulation.Scripted;

/// <content>The effect of each statement.</content>
internal sealed partial class ScriptedBackend
{
    private readonly ScriptedOwner _owner = new();

    private async Task QueryAsync(string sql)
    {
        _statements.Remove("");
        _parameters.BeginQuery();
        _database.Queries.Add(sql);
        if (_database.Schema.Answer(sql) is { } rows)
        {
            await AwaitAnswerAsync(sql);
            if (_database.Schema.ReadingTime > TimeSpan.Zero)
                await PassAsync(_database.Schema.ReadingTime);
            Rows(rows);
            Ready();
            return;
        }

        var statements = ScriptedStatement.Split(sql);
        if (statements.Count == 0)
            ServerMessages.WriteEmptyQueryResponse(_connection);
        foreach (var statement in statements)
        {
            if (!await ExecuteAsync(statement, describe: true))
                break;
        }

        Ready();
    }

    private async Task AwaitAnswerAsync(string sql)
    {
        while (!IsGone && _database.Unanswered is { } text && sql.Contains(text, StringComparison.Ordinal))
            await _signal.WaitAsync();
    }

    private void Ready()
    {
        if (Status == TransactionStatus.Idle)
            _portals.Clear();
        if (Status == TransactionStatus.Idle && !IsGone)
            WriteNotes();
        if (!IsGone)
            BackendMessages.WriteReadyForQuery(_connection, Status);
    }

    /// <summary>False: it failed.</summary>
    private async Task<bool> ExecuteAsync(ScriptedStatement statement, bool describe)
    {
        _database.Executed.Add(string.Create(CultureInfo.InvariantCulture, $"{ProcessId} {statement.Text}"));
        if (_database.ChecksOwners)
            _owner.Check(statement, Status);
        if (Status == TransactionStatus.Failed && statement.Verb is not ("rollback" or "commit"))
            return FailAborted();
        await AwaitAnswerAsync(statement.Text);
        if (describe && statement.HasRows)
            Describe(statement);
        if (ScriptedCatalogue.Answer(statement, _parameters, _channels, _ofSql, _database.Schema) is { } rows)
            return Rows(rows);
        switch (statement.Verb)
        {
            case "echo":
                return Row(string.Join(' ', statement.Arguments));
            case "pid":
                return Row(ProcessId.ToString(CultureInfo.InvariantCulture));
            case "secret":
                return _database.SecretOf(statement) is { } secret ? Rows([secret]) : Done("SELECT 0");
            case "notice":
                BackendMessages.WriteNoticeResponse(
                    _connection,
                    ErrorFields.Create("NOTICE", "00000", statement.Argument(0))
                );
                return Row("noticed");
            case "rows":
                return await RowsAsync(statement.Number(0), statement.Number(1));
            case "sleep":
                return await SleepAsync(TimeSpan.FromMilliseconds(statement.Number(0)));
            case "rollback" when statement.Argument(0) == "TO":
                return Fail("3B001", "savepoint does not exist");
            case "commit" when Status == TransactionStatus.InTransaction && _database.FailsCommit():
                Status = TransactionStatus.Idle;
                return Fail("40001", "could not serialize access");
            case "begin" or "commit" or "rollback":
                return Transaction(statement.Verb);
            case "set_config" or "set" or "reset" or "show" or "discard" or "create":
                return Setting(statement);
            case "listen" or "unlisten" or "notify":
                return Listening(statement);
            case "notes":
                return NoteCount();
            case "close":
                return Done("CLOSE CURSOR ALL");
            case "deallocate":
                return Deallocate(statement);
            case "prepare":
                return PrepareBySql(statement);
            case "execute":
                return await ExecuteNamedAsync(statement, describe);
            case "copy" when statement.Argument(0) == "out":
                return await CopyOutAsync(statement.Number(1), statement.Number(2));
            case "copy":
                return await CopyInAsync(statement.Arguments is [_, "fail", ..] ? statement.Number(2) : int.MaxValue);
            case "update" or "values":
                return Conflicting(statement);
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
                return Done("NONSENSE");
            default:
                return Fail(SqlState.SyntaxError, $"syntax error at \"{statement.Verb}\"");
        }
    }

    private bool Done(string tag)
    {
        BackendMessages.WriteCommandComplete(_connection, tag);
        return true;
    }

    private void Describe(ScriptedStatement statement) =>
        BackendMessages.WriteRowDescription(_connection, [.. statement.Columns.Select(FieldDescription.Text)]);

    private bool Row(string value) => Rows(new[] { new[] { value } });

    private bool Rows(IEnumerable<string?[]> rows)
    {
        foreach (var row in rows)
            BackendMessages.WriteDataRow(_connection, row);
        return Done("SELECT");
    }

    private bool Fail(string sqlState, string message)
    {
        if (IsGone)
            return false;
        BackendMessages.WriteErrorResponse(_connection, ErrorFields.Error(sqlState, message));
        if (Status == TransactionStatus.InTransaction)
            Status = TransactionStatus.Failed;
        return false;
    }

    private async Task<bool> RowsAsync(int count, int size)
    {
        for (var i = 0; i < count && !IsGone; i++)
        {
            BackendMessages.WriteDataRow(_connection, new string((char)('a' + (i % 26)), size));
            await DrainAsync();
        }

        return !IsGone && Done($"SELECT {count}");
    }

    private async Task<bool> SleepAsync(TimeSpan time)
    {
        _running = true;
        _connection.Flush();
        await PassAsync(time);
        _running = false;
        if (!_cancelled)
            return !IsGone && Row("slept");
        _cancelled = false;
        return Fail(SqlState.QueryCanceled, "canceling statement due to user request");
    }

    private bool Transaction(string verb)
    {
        if (verb == "begin")
        {
            if (Status == TransactionStatus.Idle)
                _parameters.Begin();
            if (Status == TransactionStatus.Idle)
                Status = TransactionStatus.InTransaction;
            return Done("BEGIN");
        }

        var commits = verb == "commit" && Status == TransactionStatus.InTransaction;
        if (Status != TransactionStatus.Idle)
            Change(parameters => parameters.End(commits));
        Status = TransactionStatus.Idle;
        EndNotes(commits);
        return Done(commits ? "COMMIT" : "ROLLBACK");
    }

    private bool Setting(ScriptedStatement statement)
    {
        var name = statement.Argument(0);
        switch (statement.Verb)
        {
            case "show":
                return _parameters.TryGet(name, out var shown)
                    ? Row(shown)
                    : Fail(SqlState.UndefinedObject, $"unrecognized parameter \"{name}\"");
            case "discard" when !statement.IsAll:
                return Done($"DISCARD {statement.Argument(0)}");
            case "discard":
                DeallocateAll();
                _channels.Clear();
                Change(parameters => parameters.ResetAll());
                return Done("DISCARD ALL");
            case "create" when statement.Argument(0) == "temp" && !_parameters.TryMakeTemporaryTable():
                return Fail(SqlState.FeatureNotSupported, "temporary tables are only supported experimentally");
            case "create":
                return Done(statement.Argument(0) == "function" ? "CREATE FUNCTION" : "CREATE TABLE");
            case "reset" when _parameters.ReadsHistory && (statement.IsAll || name == "transaction_read_only"):
                return Fail(SqlState.SyntaxError, "AS OF SYSTEM TIME specified with READ WRITE mode");
            case "reset":
                Change(parameters =>
                {
                    if (statement.IsAll)
                        parameters.ResetAll();
                    else
                        parameters.Reset(name);
                });
                return Done("RESET");
        }

        string? wrong = null;
        Change(parameters =>
        {
            if (statement.Verb == "set" && statement.Argument(1) == "default")
                parameters.Reset(name);
            else
                wrong = parameters.Set(name, statement.Argument(1));
        });
        if (wrong is not null)
            return Fail(wrong, $"invalid value for parameter \"{name}\": \"{statement.Argument(1)}\"");
        return statement.Verb == "set" ? Done("SET") : Row(statement.Argument(1));
    }

    /// <summary>Reports all parameters that have another value afterwards.</summary>
    private void Change(Action<ScriptedParameters> change)
    {
        var before = _parameters.Copy();
        change(_parameters);
        foreach (var (name, value) in _parameters.Told)
        {
            if (before[name] != value)
                BackendMessages.WriteParameterStatus(_connection, name, value);
        }
    }
}
