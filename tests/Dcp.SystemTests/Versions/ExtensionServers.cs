using System.Collections.Concurrent;
using Dcp.SystemTests.Support;

namespace Dcp.SystemTests.Versions;

/// <summary>
/// A server of each version with every extension that PostgreSQL brings, and with tables of an application that uses
/// them. Tests may call any function there.
/// </summary>
public sealed class ExtensionServers : IAsyncDisposable
{
    private const string SchemaSql = """
        do $$ declare one name; begin
            for one in select name from pg_available_extensions order by 1 loop
                execute format('create extension if not exists %I cascade', one);
            end loop;
        end $$;
        create type mood as enum ('sad', 'happy');
        create type place as (street text, town text);
        create type bounds as range (subtype = float8);
        create function is_short(text) returns bool language plpgsql as 'begin return length($1) < 100; end';
        create domain short as text check (is_short(value));
        create function touch() returns trigger language plpgsql
            as 'begin new.version := old.version + 1; return new; end';
        create table kind(name citext primary key);
        create table item(
            id bigserial primary key, token uuid default uuid_generate_v4(), secret text default gen_salt('md5'),
            name citext references kind on delete cascade, title short, tags hstore, path ltree, spot cube, part seg,
            number isbn13, feeling mood, home place, range bounds, during tstzrange, words int[], picture lo,
            version int default 0, author text, changed timestamptz default clock_timestamp());
        create index on item using gin (tags); create index on item using gist (title gist_trgm_ops);
        create trigger a before update on item for each row execute function touch();
        create trigger b before update on item for each row execute function moddatetime(changed);
        create trigger c before insert or update on item for each row execute function insert_username(author);
        create trigger d before update or delete on item for each row execute function lo_manage(picture);
        create trigger e after insert or update or delete on item
            for each row execute function triggered_change_notification();
        create view happy as select id, name, home, random() as luck from item where feeling = 'happy';
        create table thing(id serial primary key, name text);
        insert into thing(name) values ('one'), ('two');
        create schema leaves;
        create view leaves.something as select set_config('work_mem', '777kB', false);
        select pg_create_physical_replication_slot('kept', true), pg_replication_origin_create('origin');
        """;

    private readonly ConcurrentDictionary<int, Lazy<Task<PostgresServer>>> _servers = new();

    public Task<PostgresServer> GetAsync(int version)
    {
        var programDirectory = PostgresVersions.GetProgramDirectory(version);
        return _servers.GetOrAdd(version, _ => new(() => StartAsync(programDirectory))).Value;
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var server in _servers.Values)
            await (await server.Value).DisposeAsync();
    }

    private static async Task<PostgresServer> StartAsync(string programDirectory)
    {
        var server = await PostgresServer.StartAsync(
            new PostgresOptions
            {
                ProgramDirectory = programDirectory,
                Settings = new Dictionary<string, string>
                {
                    ["shared_preload_libraries"] = "pg_stat_statements",
                    ["wal_level"] = "logical",
                },
            }
        );
        await using var admin = await server.ConnectAsync("app", Users.Admin);
        await admin.ExecuteAsync(SchemaSql);
        await admin.ExecuteAsync("select pg_create_logical_replication_slot('decoded', 'pgoutput')");
        return server;
    }
}
