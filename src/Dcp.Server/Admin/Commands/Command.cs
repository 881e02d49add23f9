namespace Dcp.Server.Admin.Commands;

/// <summary>A command of the console. Stateless: one object serves all clients.</summary>
/// <param name="name">The command's word in capitals, which is also its CommandComplete tag.</param>
/// <param name="takesArgument">A second word is allowed. If it is required, the command reports that itself.</param>
/// <param name="needsAdmin">Only for admin_users (and the process's own user).</param>
internal abstract class Command(string name, bool takesArgument = true, bool needsAdmin = true)
{
    internal string Name => name;

    internal bool TakesArgument => takesArgument;

    internal bool NeedsAdmin => needsAdmin;

    /// <summary>
    /// Runs the command and sends the response, on the session's reactor. The caller has already checked the client's
    /// rights and the number of arguments.
    /// </summary>
    internal abstract Task RunAsync(ConsoleContext context);
}
