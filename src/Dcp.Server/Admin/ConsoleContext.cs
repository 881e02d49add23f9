using Dcp.Net;
using Dcp.Server.Admin.Shows;
using Dcp.Server.Session;
using Dcp.Wire;

namespace Dcp.Server.Admin;

/// <summary>A command from a client of the console.</summary>
/// <param name="query">The original text of the command.</param>
internal sealed class ConsoleContext(
    ClientSession session,
    IPoolerControl control,
    ConsoleStats stats,
    AvailabilityMonitor availability,
    bool isAdmin,
    ParsedCommand parsed,
    string query
) : CommandContext(control, parsed)
{
    private const int MaxEchoLength = 1000;

    private readonly ParsedCommand _parsed = parsed;

    internal ClientSession Session => session;

    internal override Reactor Reactor => session.Reactor;

    internal ConsoleStats Stats => stats;

    internal AvailabilityMonitor Availability => availability;

    /// <summary>The client may run every command. Otherwise it has read-only access.</summary>
    internal bool IsAdmin => isAdmin;

    /// <summary>The value of a SET.</summary>
    internal string Value => _parsed.Value ?? "";

    internal override void Complete(string tag)
    {
        BackendMessages.WriteCommandComplete(session.Connection, tag);
        SendReadyForQuery();
    }

    internal override void Complete(string tag, FieldDescription[] columns, string[] row) =>
        Complete(columns, [row], tag);

    internal void Complete(FieldDescription[] columns, IEnumerable<string?[]> rows, string tag = "SHOW")
    {
        BackendMessages.WriteRowDescription(session.Connection, columns);
        foreach (var row in rows)
            BackendMessages.WriteDataRow(session.Connection, row);
        Complete(tag);
    }

    /// <summary>
    /// Sends a result of any length: one slice in each turn, as fast as the client reads. The rows are enumerated
    /// meanwhile, so a query should sort its subjects first, and read their figures last.
    /// </summary>
    internal async Task CompleteAsync<TRow>(Table<TRow> table, IEnumerable<TRow> rows)
    {
        var client = session.Connection;
        var (cells, count) = (new string?[table.ConsoleColumns.Length], 0);
        BackendMessages.WriteRowDescription(client, table.Fields);
        foreach (var row in rows)
        {
            BackendMessages.WriteDataRow(client, table.GetCells(row, cells));
            if (++count % SessionSet.SliceLength != 0)
                continue;
            client.Flush();
            await Task.Yield();
            while (client.IsCongested)
            {
                if (!await session.WaitForEventAsync())
                    return;
            }
        }

        Complete("SHOW");
    }

    /// <summary>Reports an error. The session continues.</summary>
    internal override void Error(string message, string sqlState = SqlState.ProtocolViolation, string? detail = null)
    {
        BackendMessages.WriteErrorResponse(session.Connection, ErrorFields.Create("ERROR", sqlState, message, detail));
        Host.Log.ClientError(session.LogName, message);
        SendReadyForQuery();
    }

    internal void SyntaxError() =>
        Error($"invalid command '{(query.Length <= MaxEchoLength ? query : query[..MaxEchoLength])}', use SHOW HELP;");

    internal override void Notice(string message, string? detail = null)
    {
        BackendMessages.WriteNoticeResponse(
            session.Connection,
            ErrorFields.Create("NOTICE", SqlState.SuccessfulCompletion, message, detail)
        );
        session.Connection.Flush();
    }

    /// <summary>
    /// Returns false if the client disconnects or cancels the command. On a cancel, calls <paramref name="onCanceled"/>
    /// and then sends an error.
    /// </summary>
    internal override async ValueTask<bool> WaitUntilAsync(Func<bool> isDone, Action? onCanceled = null)
    {
        var isCanceled = false;
        session.SetCancelCallback(() =>
        {
            isCanceled = true;
            session.Signal.Set();
        });
        try
        {
            while (!isDone())
            {
                var timer = session.Reactor.Schedule(PollInterval, session.Signal.Set);
                var isAlive = await session.WaitForEventAsync();
                timer.Cancel();
                if (!isAlive)
                    return false;
                if (!isCanceled)
                    continue;
                onCanceled?.Invoke();
                Error("canceling statement due to user request", SqlState.QueryCanceled);
                return false;
            }

            return true;
        }
        finally
        {
            session.SetCancelCallback(null);
        }
    }

    private void SendReadyForQuery()
    {
        BackendMessages.WriteReadyForQuery(session.Connection, TransactionStatus.Idle);
        session.Connection.Flush();
    }
}
