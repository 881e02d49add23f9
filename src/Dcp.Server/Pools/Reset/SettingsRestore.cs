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
    internal const string ResetAll = "RESET ALL";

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
    /// <param name="recheck">Also sets equal values again if they depend on privileges or objects.</param>
    /// <param name="resetAll">The server may have settings that <paramref name="current"/> lacks.</param>
    internal static void Plan(
        SchemaEffects effects,
        ParameterValues current,
        ParameterValues desired,
        List<RestoreStep> steps,
        bool recheck = false,
        bool resetAll = false
    )
    {
        var changesRole = recheck;
        foreach (var (name, _) in current.Items)
        {
            // RESET needs the same privilege as SET, but RESET ALL needs none.
            if (desired[name] is null && !ParameterValues.IsRole(name))
                resetAll |= effects.NeedsPrivilege(name);
        }

        var firstIndex = steps.Count;
        if (resetAll)
            steps.Add(new(ResetAll));

        changesRole |= resetAll;
        foreach (var (name, _) in current.Items)
        {
            if (desired[name] is not null)
                continue;

            if (ParameterValues.IsRole(name))
                changesRole = true;
            else if (!resetAll)
                steps.Add(new($"RESET {Quote.Identifier(name)}", name));
        }

        var firstSetIndex = steps.Count;
        foreach (var (name, value) in desired.Items)
        {
            var isRole = ParameterValues.IsRole(name);
            if (current.Has(name, value) && (isRole || !(resetAll || (recheck && effects.IsCheckedPerSession(name)))))
                continue;

            changesRole |= (current.HasRole || isRole) && effects.IsCheckedPerSession(name);

            // PostgreSQL checks startup parameters before it applies the login's default role.
            if (effects.NeedsPrivilege(name) && !steps.Contains(s_useLoginRoleStep))
                steps.Add(s_useLoginRoleStep);

            // The database reads each value in the encoding of the moment, and dcp writes UTF8.
            var isUtf8 =
                SettingNames.AreEqual(name, SettingNames.Encoding) && (desired.Rules & LexerRules.NonUtf8) == 0;
            if (!isRole)
                steps.Insert(isUtf8 ? firstSetIndex : steps.Count, new(null, name, value));
        }

        if (changesRole)
            AddRoleSteps(current, desired, steps, firstIndex);
    }

    /// <summary>Writes a step without a Sync.</summary>
    /// <param name="canCacheStatement">The server may keep <see cref="SetConfigStatement"/> prepared.</param>
    internal static void Write(ServerConnection server, in RestoreStep step, bool canCacheStatement = false)
    {
        var output = server.Connection!;
        var name = step is { Sql: null, IsLocal: false } && canCacheStatement ? SetConfigStatement.ServerName : [];
        if (name.Length == 0)
        {
            FrontendMessages.WriteParse(output, "", step.Sql ?? (step.IsLocal ? SetLocalSql : SetConfigSql));
        }
        else if (!server.Statements.TryTouch(SetConfigStatement))
        {
            // The server may still have a copy that is in doubt.
            server.Statements.Add(SetConfigStatement);
            FrontendMessages.WriteClose(output, ObjectKind.Statement, name);
            FrontendMessages.WriteParse(output, name, SetConfigStatement.Body);
        }

        if (step.Sql is null)
            WriteBind(output, name, step.Name!, step.Value!);
        else
            FrontendMessages.WriteBind(output, ""u8, ""u8, [0, 0, 0, 0, 0, 0]);

        FrontendMessages.WriteExecute(output, ""u8);
    }

    /// <summary>
    /// Changes the settings of a server without pending replies, and updates its record. Returns the error, and the
    /// step that has failed if that is known.
    /// </summary>
    /// <inheritdoc cref="Plan"/>
    internal static async Task<(ErrorFields? Error, RestoreStep? Failed)> RunAsync(
        ServerConnection server,
        ParameterValues desired,
        bool recheck = false
    )
    {
        List<RestoreStep> steps = [];
        Plan(server.Pool.Database.Schema.Effects, server.Overrides, desired, steps, recheck);
        var (error, failed) = await RunAsync(server, steps);
        if (error is null)
            server.OnSettingsRestored(server.WithReportedSpelling(desired, steps), steps);
        else if (!server.Dialect.HasTransactionalSet)
            server.InvalidateOverrides(steps.Select(step => step.Name).OfType<string>());

        return (error, failed);
    }

    /// <summary>Sets these values within the server's current transaction, if it has one.</summary>
    internal static async Task<ErrorFields?> SetAsync(ServerConnection server, ParameterValues values)
    {
        List<RestoreStep> steps = [];
        Plan(server.Pool.Database.Schema.Effects, ParameterValues.Empty, values, steps);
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
        Plan(server.Pool.Database.Schema.Effects, ParameterValues.Empty, values, steps);
        if (steps.Contains(s_useLoginRoleStep) && !values.HasRole)
        {
            var role = await ServerQuery.QueryAsync(server, "SELECT pg_catalog.current_setting('role')");
            if (role.FirstValue is null)
                return role.Error ?? server.ConnectionLostError;

            steps.Add(new(null, SettingNames.Role, role.FirstValue, IsLocal: true));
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
        RestoreStep[] all = needsTransaction ? [new(TargetRole.BeginOnStandby), .. steps, new("COMMIT")] : [.. steps];
        foreach (var step in all)
        {
            Write(server, step);
            server.Replies.OnSent(Request.Parse);
            server.Replies.OnSent(Request.Bind);
            server.Replies.OnSent(Request.Execute);
        }

        var result = await ServerQuery.FinishBatchAsync(server);
        if (needsTransaction && server is { CanRunQuery: true, Replies.Status: TransactionStatus.Failed })
            await ServerQuery.RunAsync(server, "ROLLBACK");

        return (
            result.Error,
            result.Error is not null && result.CompletedCount < all.Length ? all[result.CompletedCount] : null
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
        if (current.HasRole)
            steps.Insert(firstIndex, new("RESET ROLE", SettingNames.Role));

        if (current[SettingNames.SessionUser] is not null)
            steps.Insert(firstIndex, new("RESET SESSION AUTHORIZATION", SettingNames.SessionUser));

        foreach (var name in SettingNames.RoleSettings)
        {
            if (desired[name] is { } value)
                steps.Add(new(null, name, value));
        }
    }

    private static void WriteBind(IBufferWriter<byte> output, ReadOnlySpan<byte> statement, string name, string value)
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
        FrontendMessages.WriteBind(output, ""u8, statement, buffer.AsSpan(0, offset + sizeof(short)));
        ArrayPool<byte>.Shared.Return(buffer);
    }
}
