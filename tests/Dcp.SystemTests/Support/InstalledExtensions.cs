namespace Dcp.SystemTests.Support;

/// <summary>All extensions that the system's PostgreSQL has, from whichever Debian packages are installed.</summary>
public static class InstalledExtensions
{
    /// <summary>Some extensions conflict with others in one schema. Those that need preloading are left out.</summary>
    private const string CreateSql = """
        do $$ begin
            create extension if not exists "NAME" cascade;
        exception when others then
            begin
                create schema "of NAME";
                create extension "NAME" schema "of NAME" cascade;
            exception when others then
            end;
        end $$
        """;

    /// <summary>Creates them in a database. PostGIS with its topology must be among them.</summary>
    public static async Task CreateAsync(PostgresServer server, string database)
    {
        Prerequisites.RequirePackages("postgresql-postgis");
        await using var admin = await server.ConnectAsync(database, Users.Admin);
        await admin.ExecuteAsync("create extension postgis_topology cascade");
        var names = await admin.ScalarAsync(
            "select string_agg(name, ' ' order by name) from pg_available_extensions where installed_version is null"
        );
        foreach (var name in names!.Split(' '))
        {
            // Some libraries do not tolerate each other in one process.
            await using var connection = await server.ConnectAsync(database, Users.Admin);
            await connection.ExecuteAsync(CreateSql.Replace("NAME", name, StringComparison.Ordinal));
        }
    }
}
