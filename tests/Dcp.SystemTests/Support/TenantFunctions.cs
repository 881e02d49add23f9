using Npgsql;

namespace Dcp.SystemTests.Support;

/// <summary>The same twenty functions of 2 kB in each tenant's schema.</summary>
public static class TenantFunctions
{
    /// <summary>Creates or replaces them in the schemas t1, t2 and so on, with a transaction for each.</summary>
    /// <param name="revision">Makes their sources differ from those of other revisions.</param>
    public static async Task CreateAsync(NpgsqlConnection connection, int schemaCount, int revision = 0)
    {
        var statement = $"update bills set total = total + coalesce(fee, {revision}) where id = p and state = 'open'; ";
        var body = $"begin {string.Concat(Enumerable.Repeat(statement, 25))} end";
        await connection.ExecuteAsync("set check_function_bodies = off; set synchronous_commit = off");
        for (var tenant = 1; tenant <= schemaCount; tenant++)
        {
            var functions =
                from i in Enumerable.Range(1, 20)
                select $"create or replace function t{tenant}.f{i}(p int) returns void language plpgsql as $${body}$$";
            await connection.ExecuteAsync($"create schema if not exists t{tenant};{string.Join(';', functions)}");
        }
    }
}
