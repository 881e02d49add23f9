using System.Text.RegularExpressions;

namespace Dcp.SystemTests.Differential;

/// <summary>Follows one client's statements, to know what the manual promises for its lastval and currval.</summary>
internal sealed partial class SequenceValues
{
    private const string UndefinedSqlState = "55000";

    /// <summary>The statements that each shared name may stand for.</summary>
    private readonly List<(string Name, Statement Statement)> _parsedStatements = [];

    private Promise _promise = Promise.OwnValueOrError;
    private bool _isInBlock;

    /// <summary>From the strongest to the weakest.</summary>
    private enum Promise
    {
        /// <summary>The client gets its own value, because the transaction of its INSERT is still open.</summary>
        OwnValue,

        /// <summary>That transaction has ended. The client gets its own value if it asks at once.</summary>
        OwnValueOnce,
        OwnValueOrError,

        /// <summary>The client has written or called a function without advancing the sequence.</summary>
        None,
    }

    internal static bool DescribesRead(string line) => BlockingClient.GetFirstColumn(line) is "lastval" or "currval";

    /// <summary>Records anything but a read or a write by this client.</summary>
    internal void OnOtherActivity() => _promise = _promise == Promise.OwnValueOnce ? Promise.OwnValueOrError : _promise;

    /// <summary>
    /// Records a pipeline, and replaces the values in dcp's response for which the manual promises nothing. Returns
    /// the position of an allowed error that only one side has, if any.
    /// </summary>
    internal int? ApplyLimits(Pipeline pipeline, bool wasInTransaction, List<string> expected, List<string> actual)
    {
        // After an error it is unknown which statements have run.
        var hasErrors = expected.Exists(line => line[0] == 'E');
        _isInBlock = wasInTransaction;
        var promises = Record(pipeline, hasErrors);
        var readCount = 0;
        for (var i = 1; i < Math.Min(expected.Count, actual.Count); i++)
        {
            if (!DescribesRead(expected[i - 1]) || expected[i][0] is not ('D' or 'E'))
                continue;

            var promise = hasErrors ? promises.Max() : promises[readCount++];
            if (promise >= Promise.OwnValueOrError && IsRow(expected[i]) && IsUndefined(actual[i]))
                return i;

            if (promise == Promise.None && IsUndefined(expected[i]) && IsRow(actual[i]))
                return i;

            if (promise == Promise.None && IsRow(expected[i]) && IsRow(actual[i]))
                actual[i] = expected[i];
        }

        return null;

        static bool IsRow(string line) => line[0] == 'D';
        static bool IsUndefined(string line) => BlockingClient.IsError(line, UndefinedSqlState);
    }

    /// <summary>Returns the promise for each read.</summary>
    private List<Promise> Record(Pipeline pipeline, bool hasErrors)
    {
        List<Promise> promises = [];
        foreach (var message in pipeline.WithRequiredMessages())
        {
            if (message is Message.Parse parse)
                _parsedStatements.Add((parse.Name, parse.Statement));
            else if (message is Message.Run { Name.Length: > 0 } run)
                _parsedStatements.Add((run.Name, run.Statement));

            if (message is Message.Execute { Name.Length: > 0, Statement.OwnName: null } execute)
            {
                OnOtherActivity();
                foreach (var (_, statement) in _parsedStatements.Where(parsed => parsed.Name == execute.Name))
                    Record(statement, mayHaveFailed: true);

                continue;
            }

            if (message is not Message.Sync && !message.Statements.Any())
                OnOtherActivity();

            foreach (var statement in message.Statements)
            {
                if (statement.ReadsSequence)
                    promises.Add(_promise);

                Record(statement, hasErrors);
            }

            if (message is Message.Sync or Message.Query && !_isInBlock)
                EndTransaction();
        }

        return promises;
    }

    private void Record(Statement statement, bool mayHaveFailed)
    {
        OnOtherActivity();
        if (statement.InsertsOrder && !mayHaveFailed)
            _promise = Promise.OwnValue;
        else if (_promise != Promise.OwnValue && MayWriteRegex().IsMatch(statement.Sql))
            _promise = Promise.None;
        else if (statement.Sql.Split(' ')[0] is "commit" or "rollback")
            EndTransaction();
        else if (statement.Sql == "begin" && !mayHaveFailed)
            _isInBlock = true;
    }

    private void EndTransaction() =>
        (_promise, _isInBlock) = (_promise == Promise.OwnValue ? Promise.OwnValueOnce : _promise, false);

    [GeneratedRegex(@"^(call|do|copy|insert|execute|select public)\b")]
    private static partial Regex MayWriteRegex();
}
