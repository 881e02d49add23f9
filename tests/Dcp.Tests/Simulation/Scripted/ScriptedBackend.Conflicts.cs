using Dcp.Wire;

namespace Dcp.Tests.Simulation.Scripted;

/// <content>Statements that fail a number of times, as if they conflicted with other transactions.</content>
internal sealed partial class ScriptedBackend
{
    private bool ExecuteWithConflicts(ScriptedStatement statement)
    {
        var name = statement.Argument(0);
        var earlierAttempts = _database.AttemptCounts.GetValueOrDefault(name);
        _database.AttemptCounts[name] = earlierAttempts + 1;
        var returnsRows = statement.Verb == "values";
        for (var i = 0; returnsRows && i < statement.IntArgument(2); i++)
            BackendMessages.WriteDataRow(_connection, new string('x', statement.IntArgument(3)));
        if (earlierAttempts < statement.IntArgument(1))
            return Fail(
                returnsRows || statement.Argument(2).Length == 0 ? "40001" : statement.Argument(2),
                "could not serialize access"
            );
        return WriteComplete(returnsRows ? $"SELECT {statement.IntArgument(2)}" : "UPDATE 1");
    }
}
