using System.Globalization;
using System.Security.Cryptography;
using Dcp.Server.Config;
using Dcp.Server.Session;
using Dcp.Server.Sql;
using Dcp.Server.Targets;

namespace Dcp.Server.Hosting;

/// <summary>Verifies the set-up of docs/row-security.md in the databases of entries with identity_setting.</summary>
internal static class RowSecurityCheck
{
    /// <summary>Tenants can change the defaults of their role, so the check relies on none of them.</summary>
    private const string SetupSql = "SET search_path = pg_catalog, pg_temp; SET jit = off; SELECT pg_backend_pid()";

    internal static async Task<IReadOnlyList<ConfigProblem>> CheckAsync(DcpConfig config, DirectLogin login)
    {
        ProblemList allProblems = new();
        foreach (var entry in config.Entries.Where(entry => entry.Identity.SettingName is not null))
        {
            EntryProblems problems = new(allProblems, entry.At, $"database \"{entry.Name}\"");
            var reason =
                entry.User is null ? "the entry has no user"
                : DirectLogin.IsWildcard(entry) ? "the entry has no dbname"
                : await VerifyAsync(login, entry, problems);
            if (reason is not null)
                problems.Warning($"row-level security was not verified: {reason}");
        }

        return allProblems.ToList();
    }

    /// <summary>Reports all findings. Returns the reason if the verification could not run.</summary>
    private static async Task<string?> VerifyAsync(DirectLogin login, DatabaseConfig entry, EntryProblems problems)
    {
        var (session, outcome) = await login.OpenAsync(entry, entry.User!);
        if (session is null)
            return outcome.FailureReason;
        using (session)
        {
            var (rows, failure) = await session.QueryAsync(SetupSql);
            if (rows is not [[var text]] || !int.TryParse(text, CultureInfo.InvariantCulture, out var processId))
                return failure?.Info ?? "the database did not return a process ID";
            var signatureError = await VerifySignaturesAsync(session, entry.Identity, processId);
            (rows, failure) = await session.QueryAsync(TenantRights.Sql);
            if (failure is not null)
                return failure.Info;
            if (signatureError is not null)
                problems.Error($"{signatureError}; see 'dcp help row-security'");
            foreach (var row in rows)
                TenantRights.Report(row[0], row[1], problems);
            return null;
        }
    }

    /// <summary>Null if the database accepts a signed name, but no forged one.</summary>
    private static async Task<string?> VerifySignaturesAsync(
        CheckSession session,
        IdentityConfig identity,
        int processId
    )
    {
        // Tenants can read the text of these queries, so the name is one that no client has.
        var name = $"dcp check {RandomNumberGenerator.GetHexString(16)}";
        SignedIdentity signedIdentity = new(identity, name);
        CheckResult? failure = null;
        var acceptsSigned = await QueryNameAsync(signedIdentity.Sign(processId)) == name;
        var acceptsForged = acceptsSigned && await QueryNameAsync(signedIdentity.Sign(processId + 1)) is not null;
        if (failure is not null)
            return $"the pool's role cannot call dcp_client.name(): {failure.Info}";
        if (!acceptsSigned)
            return $"dcp_client.name() rejects dcp's names: it must read {identity.SettingName} and use the key in "
                + identity.Key!.File;
        return acceptsForged ? "dcp_client.name() accepts a name with an invalid signature" : null;

        async Task<string?> QueryNameAsync(string value)
        {
            (var rows, failure) = await session.QueryAsync(
                $"SELECT set_config({Quote.Literal(identity.SettingName!)}, '{value}', false)"
            );
            if (failure is null)
                (rows, failure) = await session.QueryAsync("SELECT dcp_client.name()");
            return failure is null && rows is [[var clientName]] ? clientName : null;
        }
    }
}
