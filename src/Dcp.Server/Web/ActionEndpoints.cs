using System.Globalization;
using Dcp.Server.Admin;
using Dcp.Server.Admin.Commands;
using Dcp.Server.Pools;
using Dcp.Server.Session;
using Dcp.Server.Targets;
using Microsoft.AspNetCore.Http;

namespace Dcp.Server.Web;

/// <summary>
/// The actions of operators on the page, which are the console's commands of the same name. Each is logged with the
/// user.
/// </summary>
internal sealed class ActionEndpoints(IPoolerControl control)
{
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
        var problem = await RunAsync(action, name, value)
            ?? await new OldProcessWait(control.OldProcess, name).RunAsync();

        // A name from a request may contain anything, but the log line must stay one line.
        var description = CheckResult.ToSingleLine(
            $"{action} {name}{(value.Length == 0 ? "" : $" {value}")}{(problem is null ? "" : $": {problem}")}"
        );
        Host.Log.Note($"web: {identity.Name} from {WebAccess.GetClientAddress(context)}: {description}");
        await HttpReply.WriteJsonMessageAsync(
            context,
            problem is null ? StatusCodes.Status200OK : StatusCodes.Status409Conflict,
            problem ?? $"{action} done"
        );
    }

    /// <summary>Null if the action has succeeded; otherwise the reason.</summary>
    private async Task<string?> RunAsync(string action, string name, string value) =>
        action switch
        {
            "pause" when name.Length == 0 => PauseAll(),
            "resume" when name.Length == 0 => ResumeAll(),
            "reload" => control.Reload() is { } problems ? $"reload failed: {string.Join("; ", problems)}" : null,
            "kill-client" => await KillClientAsync(name),
            "ready" => SetTarget(name, AdminState.Ready, null),
            "drain" => SetTarget(name, AdminState.Drain, null),
            "maint" => SetTarget(name, AdminState.Maint, null),
            "weight" => SetTargetCommand.ParseWeight(value) is not null
                ? SetTarget(name, null, value)
                : $"the weight must be {SetTargetCommand.AllowedWeights}",
            "pause" or "resume" or "reconnect" or "disable" or "enable" or "kill" => FindDatabase(name) is { } database
                ? await RunOnDatabaseAsync(action, database)
                : $"no such database: {name}",
            _ => $"no such action: {action}",
        };

    private Database? FindDatabase(string name) =>
        Host.Registry.Databases.FirstOrDefault(database => database.Name == name);

    private string? PauseAll()
    {
        if (Host.Pools.IsAllPaused)
            return "dcp is already paused";
        Host.Pools.PauseAll();
        return null;
    }

    private string? ResumeAll()
    {
        if (control.IsShuttingDown)
            return "dcp is shutting down";
        if (!Host.Pools.IsAllPaused)
            return "dcp is not paused globally";
        Host.Pools.ResumeAll();
        return null;
    }

    private async Task<string?> RunOnDatabaseAsync(string action, Database database)
    {
        switch (action)
        {
            case "pause":
                if (database.IsPaused)
                    return "the database is already paused";
                PoolSet.Pause([database]);
                break;
            case "resume":
                if (!database.IsPaused)
                    return "the database is not paused individually";
                PoolSet.Resume([database]);
                break;
            case "reconnect":
                await ReconnectCommand.ReconnectAsync(control, [.. database.AllPools], database.Name);
                break;
            case "kill":
                await KillCommand.KillAsync(Host, [database]);
                control.OldProcess?.Evict(database.Name, TimeSpan.Zero);
                break;
            default:
                database.IsDisabled = action == "disable";
                break;
        }

        return null;
    }

    private string? SetTarget(string path, AdminState? state, string? weight)
    {
        var slash = path.IndexOf('/', StringComparison.Ordinal);
        return slash < 1 ? "specify the target as owner/name"
            : TargetSets.TryUpdateTarget(control, path[..slash], path[(slash + 1)..], state, weight) ? null
            : $"no such target: {path}";
    }

    private async Task<string?> KillClientAsync(string name)
    {
        if (!long.TryParse(name, NumberStyles.None, CultureInfo.InvariantCulture, out var id))
            return "specify the client by its numeric ID";
        return await KillClientCommand.KillAsync(Host, id) ? null : "client not found";
    }
}
