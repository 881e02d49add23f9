using Dcp.SystemTests.Support;

namespace Dcp.SystemTests.Tenants;

/// <summary>
/// The database of <see cref="CheckedLoadTests"/>. A tenant has both a schema and a value of <c>app.tenant</c>, and
/// every row shows both, as in <c>t1/t1</c>.
/// </summary>
internal static class LoadSchema
{
    /// <summary>PostgreSQL's default, which applies until the first migration of it.</summary>
    internal const string FirstWorkMem = "4MB";

    private const string SharedSql = """
        create table invoices(n int);
        create index on invoices(n);
        create table kinds(kind int primary key);
        insert into kinds values (1);
        create function public.enter(tenant text) returns void language plpgsql as $$ begin
            perform set_config('app.tenant', tenant, false), set_config('search_path', tenant, false);
        end $$;
        grant all on invoices, kinds to public;
        """;

    internal static string[] Tenants { get; } = ["t1", "t2", "t3", "t4"];

    internal static string Sql { get; } =
        SharedSql + string.Concat(Tenants.Select(FormatTenant)) + ReplaceFunctions("");

    internal static string OrdersSql { get; } =
        string.Join(
            " union all ",
            Tenants.Select(name => $"select id || ' ' || tenant || '/{name}' from {name}.orders")
        );

    /// <summary>None of these changes the right response to a connected client.</summary>
    internal static (string Name, string Sql)[] GetMigrations(string database, int round)
    {
        var tenant = Tenants[round % Tenants.Length];
        var replacement = ("replace functions", ReplaceFunctions($"perform {round};"));
        return
        [
            replacement,
            replacement,
            (
                "add an effect",
                ReplaceFunctions("perform set_config('app.tenant', current_setting('app.tenant'), false);")
            ),
            ("grant", $"grant execute on function public.place(text, int), public.whose() to {Users.Trust}"),
            ("overload", "drop function if exists public.place(); create function public.place() returns int return 1"),
            ("alter a table", $"alter table {tenant}.orders alter id set statistics {round % 100}"),
            ("default work_mem", $"alter database {database} set work_mem = {1000 + round}"),
            // A function that sets the default's own value counts as a RESET (a documented limit), so it is no tenant.
            ("default tenant", $"alter role {Users.Trust} in database {database} set app.tenant = nobody{round}"),
        ];
    }

    /// <summary>An order of kind 0 fails after its INSERT, and one of kind 2 when it commits.</summary>
    private static string ReplaceFunctions(string statements) =>
        $"""
            create or replace function public.place(order_id text, order_kind int) returns text language plpgsql as $$
            declare owner text;
            begin
                {statements}
                insert into orders(id, kind) values (order_id, order_kind) returning tenant || '/' || place into owner;
                if order_kind = 0 then raise 'no such kind'; end if;
                return owner;
            end $$;
            create or replace function public.whose() returns text language plpgsql
                as $$ begin {statements} return (select tenant || '/' || place from home); end $$;
            """;

    private static string FormatTenant(string name) =>
        $"""
            create schema {name};
            create table {name}.home as
                select unnest(array['{string.Join("', '", Tenants)}']) as tenant, '{name}' as place;
            alter table {name}.home enable row level security;
            create policy own on {name}.home using (tenant = current_setting('app.tenant'));
            create table {name}.address as select '{name}' as place;
            create table {name}.orders(
                id text,
                kind int references kinds deferrable initially deferred,
                tenant text default current_setting('app.tenant'),
                place text default '{name}');
            grant usage on schema {name} to public;
            grant all on all tables in schema {name} to public;
            """;
}
