namespace Dcp.Server.Admin.Commands;

/// <summary><c>DISABLE db</c>: refuses new clients. Connected ones stay. <c>ENABLE db</c> ends it.</summary>
internal sealed class DisableCommand(string name, bool disables) : NodeCommand(name)
{
    internal override Task RunLocalAsync(CommandContext context)
    {
        if (context.Argument.Length == 0)
        {
            context.Error("a database is required");
        }
        else if (context.FindDatabase(Name.ToLowerInvariant(), mustExist: !disables) is { } database)
        {
            context.LogCommand(Name);
            database.IsDisabled = disables;
            context.Complete(Name);
        }

        return Task.CompletedTask;
    }
}
