using Dcp.Wire;

namespace Dcp.Tests.Simulation.Scripted;

/// <summary>
/// Checks that a client that sends its name (<c>begin NAME</c>, <c>echo NAME-TOKEN</c>) is alone in its transaction.
/// </summary>
internal sealed class TransactionOwnerCheck
{
    private string? _ownerName;

    internal void Check(ScriptedStatement statement, TransactionStatus status)
    {
        if (statement.Verb == "begin")
            _ownerName = statement.Arguments is [not ("ISOLATION" or "READ") and var name, ..] ? name : null;
        if (
            status == TransactionStatus.Idle
            || _ownerName is null
            // A bare ROLLBACK comes from dcp after a disconnect; clients add their name.
            || statement.Text == "ROLLBACK"
            || statement.Verb is not ("begin" or "commit" or "rollback" or "echo")
        )
            return;
        var sender = statement.Argument(0).Split('-')[0];
        Assert.True(sender == _ownerName, $"{sender} is in a transaction of {_ownerName}");
    }
}
