namespace Dcp.Server.Admin.Commands;

/// <summary><c>DISABLE db</c>: refuses new clients. Connected ones stay. <c>ENABLE db</c> ends it.</summary>
internal sealed class DisableCommand(string name, bool isDisabled) : NodeCommand(name)
{
    internal override Task RunLocalAsync(CommandContext call)
    {
        if (call.Argument.Length == 0)
        {
            call.Error("a database is required");
        }
        else if (call.FindDatabase(Name.ToLowerInvariant(), mustExist: !isDisabled) is { } database)
        {
            call.Log(Name);
            database.IsDisabled = isDisabled;
            call.Complete(Name);
        }

        return Task.CompletedTask;
    }
}
