using Dcp.Server.QueryStats;
using Dcp.Server.Sql;

namespace Dcp.Server.Session;

/// <summary>
/// The statement to which a request is attributed. A request is all that a client sends up to a ReadyForQuery.
/// </summary>
internal struct SentStatement
{
    /// <summary>
    /// The role of a statement in its request. The request is attributed to the statement with the highest role.
    /// </summary>
    private enum Role : byte
    {
        None,

        /// <summary>The request only prepares the statement, or fetches more of its rows.</summary>
        Auxiliary,

        /// <summary>
        /// The statement begins a transaction. Drivers send that together with the first statement in it.
        /// </summary>
        TransactionStart,
        Main,
    }

    private Role _role;

    /// <summary>Null if the request runs and prepares nothing.</summary>
    internal QueryStatsEntry? Entry { get; private set; }

    /// <summary>The application's span, from the first text that names one.</summary>
    internal TraceParent Trace { get; private set; }

    /// <summary>The request runs the statement.</summary>
    internal readonly bool IsExecution => _role > Role.Auxiliary;

    /// <summary>Records a statement that the request runs.</summary>
    internal void RecordExecution(QueryStatsTable table, QueryStatsEntry entry, TraceParent trace = default)
    {
        if (!Trace.IsPresent)
            Trace = trace;
        if (_role == Role.Main)
            Entry = table.GetOrAdd(Entry!.Owner, Entry.Fingerprint.WithMoreStatements);
        else
            (Entry, _role) = (entry, entry.Fingerprint.IsTransactionStart ? Role.TransactionStart : Role.Main);
    }

    /// <summary>Records a statement that the request prepares, or from which it fetches more rows.</summary>
    internal void RecordAuxiliary(QueryStatsEntry? entry)
    {
        if (_role == Role.None && entry is not null)
            (Entry, _role) = (entry, Role.Auxiliary);
    }

    /// <summary>
    /// Orders two requests that were answered together, so that the one that probably took the time comes first.
    /// </summary>
    internal static (SentStatement Main, SentStatement Other) OrderByRole(SentStatement first, SentStatement second) =>
        second._role > first._role ? (second, first) : (first, second);
}
