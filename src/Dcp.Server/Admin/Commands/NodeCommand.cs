using Dcp.Wire;

namespace Dcp.Server.Admin.Commands;

/// <summary>A command that can also run on all nodes (<c>… CLUSTER</c>), because it needs no console client.</summary>
internal abstract class NodeCommand(string name, bool takesArgument = true) : Command(name, takesArgument)
{
    /// <summary>The columns of a command that responds with one row.</summary>
    internal virtual FieldDescription[] Columns { get; } = [FieldDescription.Text("answer")];

    internal sealed override Task RunAsync(ConsoleContext context) => RunLocalAsync(context);

    /// <summary>Runs the command on this node, and responds. On the context's reactor.</summary>
    internal abstract Task RunLocalAsync(CommandContext context);
}
