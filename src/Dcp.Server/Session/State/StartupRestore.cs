using System.Text;
using Dcp.Server.Pools;
using Dcp.Server.Sql;
using Dcp.Wire;

namespace Dcp.Server.Session;

/// <summary>
/// Sets startup parameters again that a RESET has removed. If the request continues, the statements follow the RESET
/// in its text (<see cref="ResetRewrite"/>) or batch (<see cref="BatchReset"/>). All others follow the request.
/// </summary>
/// <param name="IsLocal">Selects the values that only hold until the end of the transaction.</param>
internal sealed record StartupRestore(ParameterValues Lost, Predicate<string> IsLocal)
{
    /// <summary>
    /// The statements within a request. SET may respell a list, but a query would take a snapshot, after which the
    /// client could not choose its isolation level.
    /// </summary>
    internal IEnumerable<string> Sql =>
        from item in Lost.Items.ToArray()
        let isLocal = IsLocal(item.Key)
        let arguments = $"{Quote.Literal(item.Key)},{Quote.Literal(item.Value)},{(isLocal ? "true" : "false")}"
        select SetSql.Format(item.Key, item.Value, isLocal, mayRespell: true)
            ?? $"SELECT pg_catalog.set_config({arguments})";

    /// <summary>The parameters that can be set within a request, whose role may lack privileges.</summary>
    internal static ParameterValues SelectInline(ParameterValues values, SchemaEffects schema) =>
        values.Where(name => IsAscii(values, name) && !schema.NeedsPrivilege(name));

    /// <summary>The parameter can stand in a text of any client_encoding.</summary>
    internal static bool IsAscii(ParameterValues values, string name) =>
        Ascii.IsValid(name) && Ascii.IsValid(values[name]);

    /// <summary>Sets the values after a request, with the privileges of the login.</summary>
    internal async Task<ErrorFields?> RunAsync(ServerConnection server)
    {
        List<RestoreStep> steps = [];
        SettingsRestore.AddSteps(server.Pool.Database.Schema.Effects, ParameterValues.Empty, Lost, steps);
        if (steps.Contains(SettingsRestore.UseLoginRoleStep) && !Lost.HasRoleSetting)
        {
            var role = await ServerQuery.QueryAsync(server, "SHOW role");
            if (role.FirstValue is null)
                return role.Error ?? server.ConnectionLostError;
            steps.Add(new(null, SettingNames.Role, role.FirstValue, IsLocal: true));
        }

        steps = steps.ConvertAll(step =>
            step is { Sql: null, Name: { } name } && IsLocal(name) ? step with { IsLocal = true, SetText = null } : step
        );
        return (await SettingsRestore.RunAsync(server, steps)).Error;
    }
}
