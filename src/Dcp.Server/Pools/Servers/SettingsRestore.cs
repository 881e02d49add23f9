using System.Buffers;
using System.Buffers.Binary;
using System.Text;
using Dcp.Server.Sql;
using Dcp.Server.Statements;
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
/// Writes the statements that change a server's settings, for a <c>Prelude</c> or in a round trip of their own. Values
/// are always bound as parameters. They may be secrets, and each would otherwise be another text in the database's
/// statement statistics.
/// </summary>
internal static class SettingsRestore
{
    internal const string ResetAll = "RESET ALL";

    /// <summary>The value may be long, so it is not returned.</summary>
    internal const string SetConfigSql = "SELECT pg_catalog.set_config($1,$2,false) IS NULL";

    private const string SetLocalSql = "SELECT pg_catalog.set_config($1,$2,true) IS NULL";

    private static readonly RestoreStep s_asLogin = new(null, SettingNames.Role, SettingNames.NoRole, IsLocal: true);

    /// <summary>The statement that sets a value, for servers that keep it prepared.</summary>
    internal static Statement SetConfig { get; } =
        new("set", null, 0, [.. Encoding.ASCII.GetBytes(SetConfigSql), 0, 0, 0]);

    /// <summary>Lists the statements that turn <paramref name="present"/> into <paramref name="wanted"/>.</summary>
    /// <param name="rechecks">Also sets equal values again if they depend on privileges or objects.</param>
    /// <param name="resetsAll">The server may have settings that <paramref name="present"/> lacks.</param>
    internal static void Plan(
        KnownNames names,
        ParameterValues present,
        ParameterValues wanted,
        List<RestoreStep> steps,
        bool rechecks = false,
        bool resetsAll = false
    )
    {
        var changesRole = rechecks;
        foreach (var (name, _) in present.Items)
        {
            // RESET needs the same privilege as SET, but RESET ALL needs none.
            if (wanted[name] is null && !ParameterValues.IsRole(name))
                resetsAll |= names.NeedsPrivilege(name);
        }

        var first = steps.Count;
        if (resetsAll)
            steps.Add(new(ResetAll));

        changesRole |= resetsAll;
        foreach (var (name, _) in present.Items)
        {
            if (wanted[name] is not null)
                continue;

            if (ParameterValues.IsRole(name))
                changesRole = true;
            else if (!resetsAll)
                steps.Add(new($"RESET {Quote.Name(name)}", name));
        }

        var firstSet = steps.Count;
        foreach (var (name, value) in wanted.Items)
        {
            var isRole = ParameterValues.IsRole(name);
            if (present.Has(name, value) && (isRole || !(resetsAll || (rechecks && names.IsCheckedPerSession(name)))))
                continue;

            changesRole |= (present.HasRole || isRole) && names.IsCheckedPerSession(name);

            // PostgreSQL checks startup parameters before it applies the login's default role.
            if (names.NeedsPrivilege(name) && !steps.Contains(s_asLogin))
                steps.Add(s_asLogin);

            // The database reads each value in the encoding of the moment, and dcp writes UTF8.
            var isUtf8 = SettingNames.Is(name, SettingNames.Encoding) && (wanted.Rules & SqlRules.OtherEncoding) == 0;
            if (!isRole)
                steps.Insert(isUtf8 ? firstSet : steps.Count, new(null, name, value));
        }

        if (changesRole)
            AddRoles(present, wanted, steps, first);
    }

    /// <summary>Writes a step without a Sync.</summary>
    /// <param name="mayKeep">The server may keep <see cref="SetConfig"/> prepared.</param>
    internal static void Write(ServerConnection server, in RestoreStep step, bool mayKeep = false)
    {
        var output = server.Connection!;
        var name = step is { Sql: null, IsLocal: false } && mayKeep ? SetConfig.ServerName : [];
        if (name.Length == 0)
        {
            FrontendMessages.WriteParse(output, "", step.Sql ?? (step.IsLocal ? SetLocalSql : SetConfigSql));
        }
        else if (!server.Statements.Use(SetConfig))
        {
            // The server may still have a copy that is in doubt.
            server.Statements.Add(SetConfig);
            FrontendMessages.WriteClose(output, ObjectKind.Statement, name);
            FrontendMessages.WriteParse(output, name, SetConfig.Body);
        }

        if (step.Sql is null)
            WriteBind(output, name, step.Name!, step.Value!);
        else
            FrontendMessages.WriteBind(output, ""u8, ""u8, [0, 0, 0, 0, 0, 0]);

        FrontendMessages.WriteExecute(output, ""u8);
    }

    /// <summary>
    /// Changes the settings of a server that owes nothing, and updates its record. Returns the error, and the step that
    /// has failed if that is known.
    /// </summary>
    /// <inheritdoc cref="Plan"/>
    internal static async Task<(ErrorFields? Error, RestoreStep? Failed)> RunAsync(
        ServerConnection server,
        ParameterValues wanted,
        bool rechecks = false
    )
    {
        List<RestoreStep> steps = [];
        Plan(server.Pool.Database.Effects.Names, server.Overrides, wanted, steps, rechecks);
        var (error, failed) = await RunAsync(server, steps);
        if (error is null)
            server.Restored(server.WithReportedSpelling(wanted, steps), steps);
        else if (!server.Dialect.HasTransactionalSet)
            server.Overrides = server.Overrides.WithUnknown(steps.Select(step => step.Name).OfType<string>());

        return (error, failed);
    }

    /// <summary>Sets these values within the server's present transaction, if it has one.</summary>
    internal static async Task<ErrorFields?> SetAsync(ServerConnection server, ParameterValues values)
    {
        List<RestoreStep> steps = [];
        Plan(server.Pool.Database.Effects.Names, ParameterValues.Empty, values, steps);
        return (await RunAsync(server, steps)).Error;
    }

    /// <summary>The same with the privileges of the login, whichever role the session has at the moment.</summary>
    /// <param name="isLocal">Selects the values that only hold until the end of the transaction.</param>
    internal static async Task<ErrorFields?> SetAsLoginAsync(
        ServerConnection server,
        ParameterValues values,
        Predicate<string> isLocal
    )
    {
        List<RestoreStep> steps = [];
        Plan(server.Pool.Database.Effects.Names, ParameterValues.Empty, values, steps);
        if (steps.Contains(s_asLogin) && !values.HasRole)
        {
            var role = await ServerQuery.AskAsync(server, "SELECT pg_catalog.current_setting('role')");
            if (role.Value is null)
                return role.Error ?? server.Loss;

            steps.Add(new(null, SettingNames.Role, role.Value, IsLocal: true));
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

        // A standby refuses a default isolation level of serializable.
        var needsBlock = server is { InRecovery: true, Replies.Status: TransactionStatus.Idle };
        RestoreStep[] all = needsBlock ? [new(TargetRole.BeginOnStandby), .. steps, new("COMMIT")] : [.. steps];
        foreach (var step in all)
        {
            Write(server, step);
            server.Replies.Sent(Request.Parse);
            server.Replies.Sent(Request.Bind);
            server.Replies.Sent(Request.Execute);
        }

        var answer = await ServerQuery.FinishBatchAsync(server);
        if (needsBlock && server is { IsQuiet: true, Replies.Status: TransactionStatus.Failed })
            await ServerQuery.RunAsync(server, "ROLLBACK");

        return (answer.Error, answer.Error is not null && answer.Completed < all.Length ? all[answer.Completed] : null);
    }

    /// <summary>A role may not be allowed to change the other settings, so it is reset first and set last.</summary>
    private static void AddRoles(ParameterValues present, ParameterValues wanted, List<RestoreStep> steps, int first)
    {
        if (present.HasRole)
            steps.Insert(first, new("RESET ROLE", SettingNames.Role));

        if (present[SettingNames.SessionUser] is not null)
            steps.Insert(first, new("RESET SESSION AUTHORIZATION", SettingNames.SessionUser));

        foreach (var name in SettingNames.OfUsers)
        {
            if (wanted[name] is { } value)
                steps.Add(new(null, name, value));
        }
    }

    private static void WriteBind(IBufferWriter<byte> output, ReadOnlySpan<byte> statement, string name, string value)
    {
        var buffer = ArrayPool<byte>.Shared.Rent(Encoding.UTF8.GetMaxByteCount(name.Length + value.Length) + 16);

        // No parameter formats, two parameters, and no result formats.
        BinaryPrimitives.WriteInt32BigEndian(buffer, 2);
        var at = sizeof(int);
        foreach (var text in (ReadOnlySpan<string>)[name, value])
        {
            var length = Encoding.UTF8.GetBytes(text, buffer.AsSpan(at + sizeof(int)));
            BinaryPrimitives.WriteInt32BigEndian(buffer.AsSpan(at), length);
            at += sizeof(int) + length;
        }

        BinaryPrimitives.WriteInt16BigEndian(buffer.AsSpan(at), 0);
        FrontendMessages.WriteBind(output, ""u8, statement, buffer.AsSpan(0, at + sizeof(short)));
        ArrayPool<byte>.Shared.Return(buffer);
    }
}
