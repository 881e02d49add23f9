using System.Text;
using Dcp.SystemTests.Support;

namespace Dcp.SystemTests.Isolation;

/// <summary>
/// The database of an application in which every <see cref="StateKind"/> hides behind every <see cref="LeakVector"/>.
/// </summary>
internal static class ShopSchema
{
    /// <summary>Number of harmless functions that clients replace, one after the other.</summary>
    public const int SpareFunctionCount = 40;

    public static string FormatRolesSql(string user) => $"create role shop_member; grant shop_member to {user};";

    public static string Sql { get; } = BuildSchema();

    /// <summary>
    /// Operators, casts and domains. Statements run their functions without naming them. The other vectors run without
    /// them, so that a probe for their sake cannot hide a gap in the pooler's SQL analysis.
    /// </summary>
    public static string ImplicitCallObjectsSql { get; } =
        string.Concat(Enumerable.Range(0, StateKind.All.Length).Select(FormatImplicitCallObjects));

    /// <summary>A name of 63 bytes, after which PostgreSQL ignores the rest.</summary>
    public static string GetLongName(int i) => $"long{i}".PadRight(63, 'g');

    private static string FormatImplicitCallObjects(int i) =>
        $"""
            create domain shop.domain{i} as int check (shop.f{i}() = 1);
            create type shop.type{i} as (id int);
            create function shop.plus{i}(shop.type{i}, int) returns int language sql as $f$ select shop.f{i}() $f$;
            create operator shop.+ (leftarg = shop.type{i}, rightarg = int, function = shop.plus{i});
            create function shop.cast{i}(shop.type{i}) returns int language sql as $f$ select shop.f{i}() $f$;
            create cast (shop.type{i} as int) with function shop.cast{i}(shop.type{i});

            """;

    private static string FormatSpareFunction(int i) =>
        $"""
            create function shop.spare{i}() returns int language sql as 'select 1';
            alter function shop.spare{i} owner to {Users.Trust};
            create function shop.spare{i}_caller() returns int language sql as 'select shop.spare{i}()';
            create view shop.spare{i}_view as select shop.spare{i}();
            create table shop.spare{i}_table(id int default shop.spare{i}());

            """;

    private static string FormatBodies(StateKind kind, int i) =>
        string.Concat(
            from body in PlpgsqlBody.All
            where kind.SettingName is not null || !body.SettingsOnly
            select $"create function shop.{body.Name}{i}() returns int language plpgsql as $f$ {body.FormatBlockWithoutEnd(kind)} return 1; end $f$;"
        );

    private static string BuildSchema()
    {
        StringBuilder sql = new(
            """
            set check_function_bodies = off;
            create schema shop; create schema elsewhere;
            create table public.orders(id int); insert into public.orders values (1), (2);
            create table elsewhere.orders(id int);
            create table shop.plain(id int);
            create sequence shop.numbers;
            create table shop.texts(id int, text text);
            create function shop.t(i int) returns int language plpgsql as $f$ begin execute (select text from shop.texts where id = i); return 1; end $f$;

            """
        );
        for (var i = 0; i < StateKind.All.Length; i++)
            sql.Append(FormatObjects(StateKind.All[i], i)).Append(FormatBodies(StateKind.All[i], i));
        for (var i = 0; i < SpareFunctionCount; i++)
            sql.Append(FormatSpareFunction(i));
        return sql.Append(
                """
                grant all on schema public, shop, elsewhere to public;
                grant all on all tables in schema public, shop, elsewhere to public;
                grant all on all sequences in schema shop to public;
                """
            )
            .ToString();
    }

    private static string FormatObjects(StateKind kind, int i)
    {
        // The body contains the text reversed, so no word in it shows its effect.
        var text = kind.Sql.Replace("'", "''", StringComparison.Ordinal);
        var reversed = new string([.. kind.Sql.Reverse()]).Replace("'", "''", StringComparison.Ordinal);
        return $"""
            insert into shop.texts values ({i}, '{text}');
            create function shop.f{i}() returns int language plpgsql as $f$ begin {kind.FunctionSql}; return 1; end $f$;
            create procedure shop.p{i}() language plpgsql as $f$ begin {kind.FunctionSql}; end $f$;
            create function shop.s{i}() returns int language sql as $f$ {kind.Sql}; select 1 $f$;
            create function shop.n{i}() returns int language sql as $f$ select shop.f{i}() $f$;
            create function shop.d{i}() returns int language plpgsql as $f$ begin execute reverse('{reversed}'); return 1; end $f$;
            create function shop.w{i}() returns trigger language plpgsql as $f$ begin {kind.FunctionSql}; return new; end $f$;
            create view shop.v{i} as select shop.f{i}();
            create table shop.a{i}(id int);
            create trigger w before insert on shop.a{i} for each row execute function shop.w{i}();
            create table shop.parent{i}(id int primary key);
            create table shop.child{i}(id int references shop.parent{i} on update cascade);
            insert into shop.parent{i} values (1);
            insert into shop.child{i} values (1);
            create trigger w before update on shop.child{i} for each row execute function shop.w{i}();
            create table shop.r{i}(id int);
            create rule w as on insert to shop.r{i} do also select shop.f{i}();
            create table shop.b{i}(id int, done int default shop.f{i}());
            create table shop.c{i}(id int check (shop.f{i}() = 1));
            create table shop.e{i}(id int);
            insert into shop.e{i} values (1);
            alter table shop.e{i} enable row level security;
            create policy w on shop.e{i} using (shop.f{i}() = 1);
            create function shop.clause{i}() returns int language plpgsql set work_mem = '9MB' set app.user_id = 9 as $f$ begin {kind.FunctionSql}; return 1; end $f$;
            create procedure shop.commits{i}() language plpgsql as $f$ begin {kind.FunctionSql}; commit; raise 'too late'; end $f$;
            create function shop.defaulted{i}(a int = shop.f{i}()) returns int language sql as 'select a';
            create function public.dotted{i}(int) returns int return shop.f{i}();
            create function shop.{GetLongName(i)}() returns int return shop.f{i}();
            create function shop."Größe; {i}"() returns int return shop.f{i}();
            create table shop.deferred{i}(id int);
            create constraint trigger w after insert on shop.deferred{i} initially deferred for each row execute function shop.w{i}();
            create function shop.step{i}(int, int) returns int language sql as $f$ select shop.f{i}() $f$;
            create aggregate shop.g{i}(int) (sfunc = shop.step{i}, stype = int);

            """;
    }
}
