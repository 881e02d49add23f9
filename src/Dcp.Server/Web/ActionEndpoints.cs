using Dcp.Server.Admin;
using Dcp.Server.Admin.Commands;
using Dcp.Server.Session;
using Dcp.Server.Targets;
using Dcp.Wire;
using Microsoft.AspNetCore.Http;

namespace Dcp.Server.Web;

/// <summary>
/// The actions of operators on the page, which are the console's commands of the same name. Each is logged with the
/// user.
/// </summary>
internal sealed class ActionEndpoints(IPoolerControl control)
{
    private static readonly Dictionary<string, Handler> s_byName = new()
    {
        ["pause"] = RunNodeCommandAsync,
        ["resume"] = RunNodeCommandAsync,
        ["reconnect"] = RunNodeCommandAsync,
        ["disable"] = RunNodeCommandAsync,
        ["enable"] = RunNodeCommandAsync,
        ["kill"] = RunNodeCommandAsync,
        ["reload"] = RunNodeCommandAsync,
        ["kill-client"] = (context, _, _) => new KillClientCommand().RunLocalAsync(context),
        ["ready"] = SetStateAsync,
        ["drain"] = SetStateAsync,
        ["maint"] = SetStateAsync,
        ["weight"] = (context, _, value) => SetTargetAsync(context, "WEIGHT", value),
    };

    private delegate Task Handler(CommandContext context, ParsedCommand parsed, string value);

    internal static IEnumerable<string> Names => s_byName.Keys;

    private SessionHost Host => control.Host;

    internal async Task HandleAsync(HttpContext context, WebIdentity identity)
    {
        if (!identity.IsOperator)
        {
            await HttpReply.WriteJsonMessageAsync(
                context,
                StatusCodes.Status403Forbidden,
                "this action requires the operator role"
            );
            return;
        }

        if (await HttpReply.ReadBodyAsync(context) is not { } body)
            return;
        var action = body.GetValueOrDefault("action", "");
        var name = body.GetValueOrDefault("name", "");
        var value = body.GetValueOrDefault("value", "");
        var (isOk, message) = FindConflict(action, name, body.GetValueOrDefault("process")) is { } conflict
            ? (false, conflict)
            : await RunAsync(action, name, value);

        // A name from a request may contain anything, but the log line must stay one line.
        var description = CheckResult.ToSingleLine(
            $"{action} {name}{(value.Length == 0 ? "" : $" {value}")}{(isOk ? "" : $": {message}")}"
        );
        Host.Log.Note($"web: {identity.Name} from {WebAccess.GetClientAddress(context)}: {description}");
        await HttpReply.WriteJsonMessageAsync(
            context,
            isOk ? StatusCodes.Status200OK : StatusCodes.Status409Conflict,
            message
        );
    }

    /// <summary>
    /// Actions are stricter than the console. A forgotten name must not kill all databases, and a mistyped one must not
    /// create a database from the wildcard entry.
    /// </summary>
    /// <param name="process">The <see cref="ProcessKey"/> that came with a client's ID, if any.</param>
    private string? FindConflict(string action, string name, string? process)
    {
        var database = Host.Registry.Databases.FirstOrDefault(candidate => candidate.Name == name);
        return (action, name) switch
        {
            ("pause", "") => Host.Pools.IsAllPaused ? "dcp is already paused" : null,
            ("pause" or "reconnect" or "disable" or "kill", _) when database is null => $"no such database: {name}",
            ("pause", _) when database is { IsPaused: true } => "the database is already paused",
            ("kill-client", _) when process is not null && process != ProcessKey.Value =>
                "another process has listed this client: dcp has restarted, or this address leads to another node",
            _ => null,
        };
    }

    private async Task<(bool Ok, string Text)> RunAsync(string action, string name, string value)
    {
        if (!s_byName.TryGetValue(action, out var handler))
            return (false, $"no such action: {action}");
        ParsedCommand parsed = new(action, action == "reload" ? "" : name, Value: null);
        return await NodeCommandRunner.RunAsync(new ActionContext(control, parsed), action, context =>
            handler(context, parsed, value)
        );
    }

    private static Task RunNodeCommandAsync(CommandContext context, ParsedCommand parsed, string value) =>
        CommandTable.FindNodeCommand(parsed)!.RunLocalAsync(context);

    private static Task SetStateAsync(CommandContext context, ParsedCommand parsed, string value) =>
        SetTargetAsync(context, "STATE", parsed.Verb);

    private static Task SetTargetAsync(CommandContext context, string property, string value) =>
        SetTargetCommand.RunAsync(
            context,
            context.Argument.Split('/', 2) is [var owner, var target] ? new(owner, target, property, value) : null
        );

    private sealed class ActionContext(IPoolerControl control, ParsedCommand parsed) : NodeContext(control, parsed)
    {
        private readonly string _doneMessage = $"{parsed.Verb} done";

        internal override bool RefusesNestedPause => false;

        internal override TimeSpan WaitReportDelay => TimeSpan.FromSeconds(1);

        /// <summary>A pause in session pooling may never finish, and scripts expect a quick response.</summary>
        internal override bool ReportWait(string message)
        {
            base.Complete($"not complete: {message}");
            return false;
        }

        internal override void Complete(string tag) => base.Complete(_doneMessage);

        internal override void Error(
            string message,
            string sqlState = SqlState.ProtocolViolation,
            string? detail = null
        ) => base.Error(detail is null ? message : $"{message}: {detail}", sqlState, detail);
    }
}
