using System.Globalization;
using System.Security.Cryptography;
using Dcp.Client;
using Dcp.Server.Config;
using Dcp.Server.Session;
using Dcp.Server.Sql;

namespace Dcp.Server.Hosting;

/// <summary>Verifies the set-up of docs/row-security.md in the databases of entries with identity_setting.</summary>
internal static class RowSecurityCheck
{
    /// <summary>Tenants can change the defaults of their role, so the check relies on none of them.</summary>
    private const string SetupSql = "SET search_path = pg_catalog, pg_temp; SET jit = off; SELECT pg_backend_pid()";

    internal static async Task<IReadOnlyList<ConfigProblem>> CheckAsync(DcpConfig config)
    {
        ProblemList allProblems = new();
        foreach (var entry in config.Entries.Where(entry => entry.Identity.SettingName is not null))
        {
            EntryProblems problems = new(allProblems, entry.At, $"database \"{entry.Name}\"");
            var reason =
                entry.User is null ? "the entry has no user"
                : DirectLogin.IsWildcard(entry) ? "the entry has no dbname"
                : (
                    await DirectLogin.RunAsync(config, entry, (client, cancellation) =>
                        VerifyAsync(client, entry.Identity, problems, cancellation)
                    )
                ).FailureReason;
            if (reason is not null)
                problems.Warning($"row-level security was not verified: {reason}");
        }

        return allProblems.ToList();
    }

    /// <summary>Reports all findings. Returns their number.</summary>
    private static async Task<int> VerifyAsync(
        SimpleQueryClient client,
        IdentityConfig identity,
        EntryProblems problems,
        CancellationToken cancellation
    )
    {
        var setup = await client.QueryAsync(SetupSql, cancellation);
        if (setup.Rows is not [[var text]] || !int.TryParse(text, CultureInfo.InvariantCulture, out var processId))
            throw new IOException("the database did not return a process ID");
        var signatureError = await VerifySignaturesAsync(client, identity, processId, cancellation);
        var findings = await client.QueryAsync(TenantRights.Sql, cancellation);
        if (signatureError is not null)
            problems.Error($"{signatureError}; see 'dcp help row-security'");
        foreach (var row in findings.Rows)
            TenantRights.Report(row[0], row[1], problems);
        return findings.Rows.Count + (signatureError is null ? 0 : 1);
    }

    /// <summary>Null if the database accepts a signed name, but no forged one.</summary>
    private static async Task<string?> VerifySignaturesAsync(
        SimpleQueryClient client,
        IdentityConfig identity,
        int processId,
        CancellationToken cancellation
    )
    {
        // Tenants can read the text of these queries, so the name is one that no client has.
        var name = $"dcp check {RandomNumberGenerator.GetHexString(16)}";
        SignedIdentity signedIdentity = new(identity, name);
        try
        {
            if (await QueryNameAsync(signedIdentity.Sign(processId)) != name)
                return $"dcp_client.name() rejects dcp's names: it must read {identity.SettingName} and use the key in "
                    + identity.Key!.File;
            return await QueryNameAsync(signedIdentity.Sign(processId + 1)) is null
                ? null
                : "dcp_client.name() accepts a name with an invalid signature";
        }
        catch (ServerErrorException error)
        {
            return $"the pool's role cannot call dcp_client.name(): {error.Message}";
        }

        async Task<string?> QueryNameAsync(string value)
        {
            await client.QueryAsync(
                $"SELECT set_config({Quote.Literal(identity.SettingName!)}, '{value}', false)",
                cancellation
            );
            var result = await client.QueryAsync("SELECT dcp_client.name()", cancellation);
            return result.Rows is [[var clientName]] ? clientName : null;
        }
    }
}
