using System.Collections.Immutable;
using Dcp.Terminal;
using Dcp.Workload.Connections;
using Dcp.Workload.Timing;
using Npgsql;

namespace Dcp.Workload.Workloads.Script;

/// <summary>Runs a script's commands on a connection.</summary>
internal sealed class ScriptExecutor(TimeProvider time)
{
    private long _wakeTimestamp;

    /// <inheritdoc cref="ISleepingClient.WakeTimestamp"/>
    public long WakeTimestamp => Volatile.Read(ref _wakeTimestamp);

    /// <summary>Ends a sleep, unless the script runs with a token that can also cancel its statements.</summary>
    public CancellationToken SleepCancellation { get; set; }

    /// <exception cref="ExternalFailureException">
    /// A command failed to evaluate. The message includes the line number.
    /// </exception>
    public Task RunAsync(
        ScriptFile file,
        ScriptContext context,
        WorkloadConnection connection,
        CancellationToken cancellation
    )
    {
        context.IsInTransaction = false;
        return RunAsync(file.Path, file.Commands, context, connection, cancellation);
    }

    /// <summary>Plain statements run here, because each further async method would add to every cycle's cost.</summary>
    private async Task RunAsync(
        string path,
        ImmutableArray<ScriptCommand> commands,
        ScriptContext context,
        WorkloadConnection connection,
        CancellationToken cancellation
    )
    {
        try
        {
            foreach (var step in commands)
            {
                context.Line = step.Line;
                switch (step)
                {
                    case ScriptCommand.Set set:
                        context.Set(set.Name, set.Expression.Evaluate(context));
                        break;
                    case ScriptCommand.Sql sql:
                        CheckQuotes(sql, context);
                        var command = await connection.GetCommandAsync(sql.Statement, cancellation);
                        for (var index = 0; index < sql.Variables.Length; index++)
                            command.SetParameter(index, context.Get(sql.Variables[index]).ToSql());
                        if (sql.VariablePrefix is null)
                            await command.ExecuteNonQueryAsync(cancellation);
                        else
                            await ReadVariablesAsync(command, sql, context, cancellation);
                        if (sql.Boundary != TransactionBoundary.None)
                            context.IsInTransaction = sql.Boundary == TransactionBoundary.Begins;
                        break;
                    case ScriptCommand.If choice:
                        await RunAsync(path, ChooseBranch(choice, context), context, connection, cancellation);
                        break;
                    case ScriptCommand.Sleep sleep:
                        await SleepAsync(GetDuration(sleep, context), cancellation);
                        break;
                    case ScriptCommand.Pipeline pipeline:
                        await RunPipelineAsync(pipeline, context, connection, cancellation);
                        break;
                    default:
                        throw new InvalidOperationException($"Unsupported command type {step.GetType().Name}.");
                }
            }
        }
        catch (ScriptException e)
        {
            throw new ExternalFailureException($"{path}:{context.Line}: {e.Message}", e);
        }
        catch (Exception e) when (DatabaseError.IsExpected(e) && context.IsInTransaction)
        {
            // The callers of a branch must not roll back again.
            context.IsInTransaction = false;
            await RollBackAsync(connection);
            throw;
        }
    }

    private Task SleepAsync(TimeSpan duration, CancellationToken cancellation)
    {
        var ticks = (long)(duration.TotalSeconds * time.TimestampFrequency);
        Volatile.Write(ref _wakeTimestamp, time.GetTimestamp() + ticks);
        return time.DelayAsync(duration, cancellation.CanBeCanceled ? cancellation : SleepCancellation);
    }

    private static ImmutableArray<ScriptCommand> ChooseBranch(ScriptCommand.If choice, ScriptContext context) =>
        choice.Branches.FirstOrDefault(branch => branch.Condition.Evaluate(context).IsTrue)?.Commands ?? [];

    private static TimeSpan GetDuration(ScriptCommand.Sleep sleep, ScriptContext context)
    {
        var amount = sleep.Amount ?? context.Get(sleep.Variable!).ToDouble();
        return sleep.Unit.TotalDays * amount is >= 0 and <= 1
            ? sleep.Unit * amount
            : throw new ScriptException($"invalid sleep time {amount}; it must be between 0 and one day");
    }

    private static async Task RunPipelineAsync(
        ScriptCommand.Pipeline pipeline,
        ScriptContext context,
        WorkloadConnection connection,
        CancellationToken cancellation
    )
    {
        var batch = await connection.GetBatchAsync(pipeline.Statements, cancellation);
        var commandIndex = 0;
        var endsInTransaction = context.IsInTransaction;
        foreach (var command in pipeline.Commands)
        {
            if (command is ScriptCommand.Set set)
                context.Set(set.Name, set.Expression.Evaluate(context));
            else if (command is ScriptCommand.Sync)
            {
                if (commandIndex > 0)
                    batch.BatchCommands[commandIndex - 1].AppendErrorBarrier = true;
            }
            else if (command is ScriptCommand.Sql sql)
            {
                CheckQuotes(sql, context);
                for (var i = 0; i < sql.Variables.Length; i++)
                    batch.BatchCommands[commandIndex].SetParameter(i, context.Get(sql.Variables[i]).ToSql());
                commandIndex++;
                if (sql.Boundary != TransactionBoundary.None)
                    endsInTransaction = sql.Boundary == TransactionBoundary.Begins;

                // An error skips the pipeline's COMMIT, so the transaction counts as open until the pipeline succeeds.
                context.IsInTransaction |= endsInTransaction;
            }
        }

        await batch.ExecuteNonQueryAsync(cancellation);
        context.IsInTransaction = endsInTransaction;
    }

    /// <summary>Catches the variables that come from a result, whose names are unknown before the run.</summary>
    private static void CheckQuotes(ScriptCommand.Sql sql, ScriptContext context)
    {
        if (sql.QuotedNames.Length > 0 && sql.FindQuotedVariable(context.IsSet) is { } error)
            throw new ScriptException(error);
    }

    private static async Task ReadVariablesAsync(
        NpgsqlCommand command,
        ScriptCommand.Sql sql,
        ScriptContext context,
        CancellationToken cancellation
    )
    {
        Dictionary<string, string?> columns = [];
        var rowCount = 0;
        await using (var reader = await command.ExecuteReaderAsync(cancellation))
            for (; await reader.ReadAsync(cancellation); rowCount++)
            for (var i = 0; i < reader.FieldCount; i++)
                columns[reader.GetName(i)] = reader.IsDBNull(i) ? null : reader.GetString(i);

        if (rowCount != 1 && !sql.AcceptsAnyRowCount)
            throw new ScriptException($"\\gset expected one row, got {rowCount}; \\aset accepts any number");
        foreach (var (name, value) in columns)
            context.Set(sql.VariablePrefix + name, new ScriptValue(value));
    }

    /// <summary>
    /// Ignores a lost connection, which its next use will report, so that the original error is not masked.
    /// </summary>
    private static async Task RollBackAsync(WorkloadConnection connection)
    {
        try
        {
            await connection.Connection.RunAsync("ROLLBACK", CancellationToken.None);
        }
        catch (Exception e) when (DatabaseError.IsExpected(e) || e is InvalidOperationException)
        {
            // The connection is gone, and so is the transaction.
        }
    }
}
