using System.Buffers;
using System.Buffers.Binary;
using System.Text;
using Dcp.Server.PreparedStatements;
using Dcp.Server.Sql;
using Dcp.Server.Targets;
using Dcp.Wire;

namespace Dcp.Server.Pools;

/// <summary>One of the statements that restore a session.</summary>
/// <param name="Sql">The text; null for the statement that sets <paramref name="Name"/>.</param>
internal readonly record struct RestoreStep(
    string? Sql,
    string? Name = null,
    string? Value = null,
    bool IsLocal = false
);

/// <summary>
/// Writes the statements that change a server's settings, prepended to a client's request or in a round trip of their
/// own. Values are always bound as parameters. They may be secrets, and each would otherwise be another text in the
/// database's statement statistics.
/// </summary>
internal static class SettingsRestore
{
    internal const string ResetAllSql = "RESET ALL";

    /// <summary>The value may be long, so it is not returned.</summary>
    internal const string SetConfigSql = "SELECT pg_catalog.set_config($1,$2,false) IS NULL";

    private const string SetLocalSql = "SELECT pg_catalog.set_config($1,$2,true) IS NULL";

    private static readonly RestoreStep s_useLoginRoleStep = new(
        null,
        SettingNames.Role,
        SettingNames.NoRole,
        IsLocal: true
    );

    /// <summary>The statement that sets a value, for servers that keep it prepared.</summary>
    internal static Statement SetConfigStatement { get; } =
        new("set", null, 0, [.. Encoding.ASCII.GetBytes(SetConfigSql), 0, 0, 0]);

    /// <summary>Lists the statements that turn <paramref name="current"/> into <paramref name="desired"/>.</summary>
    /// <param name="recheckPrivileges">Also sets equal values again if they depend on privileges or objects.</param>
    /// <param name="resetAll">The server may have settings that <paramref name="current"/> lacks.</param>
    internal static void AddSteps(
        SchemaEffects effects,
        ParameterValues current,
        ParameterValues desired,
        List<RestoreStep> steps,
        bool recheckPrivileges = false,
        bool resetAll = false
    )
    {
        var changesRole = recheckPrivileges;
        foreach (var (name, _) in current.Items)
        {
            // RESET needs the same privilege as SET, but RESET ALL needs none.
            if (desired[name] is null && !ParameterValues.IsRoleSetting(name))
                resetAll |= effects.NeedsPrivilege(name);
        }

        var firstIndex = steps.Count;
        if (resetAll)
            steps.Add(new(ResetAllSql));

        changesRole |= resetAll;
        foreach (var (name, _) in current.Items)
        {
            if (desired[name] is not null)
                continue;

            if (ParameterValues.IsRoleSetting(name))
                changesRole = true;
            else if (!resetAll)
                steps.Add(new($"RESET {Quote.Identifier(name)}", name));
        }

        var firstSetIndex = steps.Count;
        foreach (var (name, value) in desired.Items)
        {
            var isRole = ParameterValues.IsRoleSetting(name);
            if (
                current.Has(name, value)
                && (isRole || !(resetAll || (recheckPrivileges && effects.IsCheckedPerSession(name))))
            )
                continue;

            changesRole |= (current.HasRoleSetting || isRole) && effects.IsCheckedPerSession(name);

            // PostgreSQL checks startup parameters before it applies the login's default role.
            if (effects.NeedsPrivilege(name) && !steps.Contains(s_useLoginRoleStep))
                steps.Add(s_useLoginRoleStep);

            // The database reads each value in the current client_encoding, and dcp writes UTF8.
            var isUtf8 =
                SettingNames.AreEqual(name, SettingNames.ClientEncoding) && (desired.Rules & LexerRules.NonUtf8) == 0;
            if (!isRole)
                steps.Insert(isUtf8 ? firstSetIndex : steps.Count, new(null, name, value));
        }

        if (changesRole)
            AddRoleSteps(current, desired, steps, firstIndex);
    }

    /// <summary>Writes a step without a Sync.</summary>
    /// <param name="canCacheStatement">The server may keep <see cref="SetConfigStatement"/> prepared.</param>
    internal static void WriteStep(ServerConnection server, in RestoreStep step, bool canCacheStatement = false)
    {
        var output = server.Connection!;
        var statementName =
            step is { Sql: null, IsLocal: false } && canCacheStatement ? SetConfigStatement.ServerName : [];
        if (statementName.Length == 0)
        {
            FrontendMessages.WriteParse(output, "", step.Sql ?? (step.IsLocal ? SetLocalSql : SetConfigSql));
        }
        else if (!server.Statements.TryTouch(SetConfigStatement))
        {
            // The server may still have it, although it is invalidated.
            server.Statements.Add(SetConfigStatement);
            FrontendMessages.WriteClose(output, ObjectKind.Statement, statementName);
            FrontendMessages.WriteParse(output, statementName, SetConfigStatement.Body);
        }

        if (step.Sql is null)
            WriteBind(output, statementName, step.Name!, step.Value!);
        else
            FrontendMessages.WriteBind(output, ""u8, ""u8, [0, 0, 0, 0, 0, 0]);

        FrontendMessages.WriteExecute(output, ""u8);
    }

    /// <summary>
    /// Changes the settings of a server without pending replies, and updates its record. Returns the error, and the
    /// step that has failed if that is known.
    /// </summary>
    /// <inheritdoc cref="AddSteps"/>
    internal static async Task<(ErrorFields? Error, RestoreStep? Failed)> RunAsync(
        ServerConnection server,
        ParameterValues desired,
        bool recheckPrivileges = false
    )
    {
        List<RestoreStep> steps = [];
        AddSteps(server.Pool.Database.Schema.Effects, server.Overrides, desired, steps, recheckPrivileges);
        var (error, failedStep) = await RunAsync(server, steps);
        if (error is null)
            server.OnSettingsRestored(server.WithReportedSpelling(desired, steps), steps);
        else if (!server.Dialect.HasTransactionalSet)
            server.InvalidateOverrides(steps.Select(step => step.Name).OfType<string>());

        return (error, failedStep);
    }

    /// <summary>Sets these values within the server's current transaction, if it has one.</summary>
    internal static async Task<ErrorFields?> SetAsync(ServerConnection server, ParameterValues values)
    {
        List<RestoreStep> steps = [];
        AddSteps(server.Pool.Database.Schema.Effects, ParameterValues.Empty, values, steps);
        return (await RunAsync(server, steps)).Error;
    }

    /// <summary>
    /// Sets these values with the privileges of the login, whichever role the session has at the moment.
    /// </summary>
    /// <param name="isLocal">Selects the values that only hold until the end of the transaction.</param>
    internal static async Task<ErrorFields?> SetAsLoginAsync(
        ServerConnection server,
        ParameterValues values,
        Predicate<string> isLocal
    )
    {
        List<RestoreStep> steps = [];
        AddSteps(server.Pool.Database.Schema.Effects, ParameterValues.Empty, values, steps);
        if (steps.Contains(s_useLoginRoleStep) && !values.HasRoleSetting)
        {
            var roleResult = await ServerQuery.QueryAsync(server, "SELECT pg_catalog.current_setting('role')");
            if (roleResult.FirstValue is null)
                return roleResult.Error ?? server.ConnectionLostError;

            steps.Add(new(null, SettingNames.Role, roleResult.FirstValue, IsLocal: true));
        }

        return (
            await RunAsync(
                server,
                steps.ConvertAll(step =>
                    step is { Sql: null } && isLocal(step.Name!) ? step with { IsLocal = true } : step
                )
            )
        ).Error;
    }

    private static async Task<(ErrorFields? Error, RestoreStep? Failed)> RunAsync(
        ServerConnection server,
        List<RestoreStep> steps
    )
    {
        if (steps.Count == 0)
            return (null, null);

        // A standby rejects a default isolation level of serializable.
        var needsTransaction = server is { InRecovery: true, Replies.Status: TransactionStatus.Idle };
        RestoreStep[] allSteps = needsTransaction
            ? [new(TargetRole.BeginOnStandby), .. steps, new("COMMIT")]
            : [.. steps];
        foreach (var step in allSteps)
        {
            WriteStep(server, step);
            server.Replies.OnSent(RequestKind.Parse);
            server.Replies.OnSent(RequestKind.Bind);
            server.Replies.OnSent(RequestKind.Execute);
        }

        var result = await ServerQuery.FinishBatchAsync(server);
        if (needsTransaction && server is { CanRunQuery: true, Replies.Status: TransactionStatus.Failed })
            await ServerQuery.RunAsync(server, "ROLLBACK");

        return (
            result.Error,
            result.Error is not null && result.CompletedCount < allSteps.Length ? allSteps[result.CompletedCount] : null
        );
    }

    /// <summary>A role may not be allowed to change the other settings, so it is reset first and set last.</summary>
    private static void AddRoleSteps(
        ParameterValues current,
        ParameterValues desired,
        List<RestoreStep> steps,
        int firstIndex
    )
    {
        if (current.HasRoleSetting)
            steps.Insert(firstIndex, new("RESET ROLE", SettingNames.Role));

        if (current[SettingNames.SessionAuthorization] is not null)
            steps.Insert(firstIndex, new("RESET SESSION AUTHORIZATION", SettingNames.SessionAuthorization));

        foreach (var name in SettingNames.RoleSettings)
        {
            if (desired[name] is { } value)
                steps.Add(new(null, name, value));
        }
    }

    private static void WriteBind(
        IBufferWriter<byte> output,
        ReadOnlySpan<byte> statementName,
        string name,
        string value
    )
    {
        var buffer = ArrayPool<byte>.Shared.Rent(Encoding.UTF8.GetMaxByteCount(name.Length + value.Length) + 16);

        // No parameter formats, two parameters, and no result formats.
        BinaryPrimitives.WriteInt32BigEndian(buffer, 2);
        var offset = sizeof(int);
        foreach (var text in (ReadOnlySpan<string>)[name, value])
        {
            var length = Encoding.UTF8.GetBytes(text, buffer.AsSpan(offset + sizeof(int)));
            BinaryPrimitives.WriteInt32BigEndian(buffer.AsSpan(offset), length);
            offset += sizeof(int) + length;
        }

        BinaryPrimitives.WriteInt16BigEndian(buffer.AsSpan(offset), 0);
        FrontendMessages.WriteBind(output, ""u8, statementName, buffer.AsSpan(0, offset + sizeof(short)));
        ArrayPool<byte>.Shared.Return(buffer);
    }
}
