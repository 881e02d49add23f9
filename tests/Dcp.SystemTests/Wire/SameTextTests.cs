using Dcp.SystemTests.Support;
using static Dcp.SystemTests.Wire.Send;

namespace Dcp.SystemTests.Wire;

/// <summary>
/// Clients prepare the same text in sessions that interpret it differently: with another search_path, role, time zone
/// or encoding. Each gets the same responses as without a pooler, though they share a server.
/// </summary>
public sealed class SameTextTests(PostgresFixture postgres) : IAsyncLifetime
{
    /// <summary>
    /// For each case: the statement that changes a client's session, with {0} for the value, the clients' values, and
    /// the text that all prepare.
    /// </summary>
    private static readonly Dictionary<string, (string SetSql, string[] Values, string Sql)> s_cases = new()
    {
        ["search_path"] = ("set search_path to {0}", ["a", "b"], "select * from t"),
        ["set local search_path"] = ("begin; set local search_path to {0}", ["a", "b"], "select * from t"),
        ["set local schema"] = ("begin; set local schema '{0}'", ["a", "b"], "select * from t"),
        ["set_config of search_path"] = (
            "begin; select set_config('search_path', '{0}', true)",
            ["a", "b"],
            "select * from t where k = $1"
        ),
        ["a function that sets search_path"] = (
            "begin; select enter('{0}')",
            ["a", "b"],
            "select * from t where k = $1"
        ),
        ["a function that calls another one"] = ("begin; select enter_{0}()", ["a", "b"], "select * from t"),
        ["a trigger that sets search_path"] = (
            "begin; insert into public.visit values ('{0}')",
            ["a", "b"],
            "select * from t"
        ),
        ["a function with a search_path of its own"] = ("begin; select stay('{0}')", ["a", "b"], "select * from t"),
        ["role"] = ("set role {0}", ["a", "b"], "select * from t"),
        ["set local role"] = ("begin; set local role {0}", ["a", "b"], "select * from t where k = $1"),
        ["set_config of role"] = ("begin; select set_config('role', '{0}', true)", ["a", "b"], "select * from t"),
        ["session authorization"] = ("set session authorization {0}", ["a", "b"], "select * from t"),
        ["time zone"] = (
            "set timezone to '{0}'",
            ["UTC", "Asia/Tokyo"],
            "select extract(epoch from timestamptz '2024-05-06 07:08')"
        ),
        ["set local time zone"] = (
            "begin; set local time zone '{0}'",
            ["UTC", "Asia/Tokyo"],
            "select extract(epoch from timestamptz '2024-05-06 07:08')"
        ),
        ["datestyle"] = (
            "set datestyle to '{0}'",
            ["iso, dmy", "iso, mdy"],
            "select extract(month from date '5/6/2024')"
        ),
        ["standard_conforming_strings"] = ("set standard_conforming_strings to {0}", ["on", "off"], @"select 'a\tb'"),
        ["client_encoding"] = ("set client_encoding to {0}", ["utf8", "latin1"], "select length('ä')"),
        ["transform_null_equals"] = ("set transform_null_equals to {0}", ["on", "off"], "select null = null"),
        ["array_nulls"] = ("set array_nulls to {0}", ["on", "off"], "select ('{null}'::text[])[1] is null"),
    };

    private string _database = "";
    private PoolerProcess? _pooler;

    public static TheoryData<string> Cases => [.. s_cases.Keys];

    public async ValueTask InitializeAsync()
    {
        _database = await postgres.CreateDatabaseAsync();
        await using var admin = await postgres.ConnectAsync(_database, Users.Admin);
        await admin.ExecuteAsync(
            """
            do $$ begin create role a superuser; create role b superuser; exception when duplicate_object then end $$;
            create schema a; create schema b;
            create table a.t(k int); create table b.t(k text, more text);
            insert into a.t values (1); insert into b.t values ('1', 'b');
            create table t(k int);
            create function enter(text) returns void language plpgsql
                as $$ begin perform set_config('search_path', $1, true); end $$;
            create function enter_a() returns void language sql as $$ select public.enter('a') $$;
            create function enter_b() returns void language plpgsql as $$ begin set local search_path to b; end $$;
            create function stay(text) returns text language sql set search_path to a
                as $$ select set_config('search_path', $1, true) $$;
            create function visited() returns trigger language plpgsql
                as $$ begin perform public.enter(new.place); return new; end $$;
            create table visit(place text);
            create trigger visited before insert on visit for each row execute function visited()
            """
        );
        _pooler = await DcpProcess.StartAsync(PoolerConfig.For(postgres.Server, ("default_pool_size", 1)));
    }

    public async ValueTask DisposeAsync()
    {
        if (_pooler is not null)
            await _pooler.DisposeAsync();
    }

    [Theory]
    [MemberData(nameof(Cases))]
    public async Task The_same_SQL_is_interpreted_with_each_client_s_own_settings(string name)
    {
        var direct = await RunScenarioAsync(name, postgres.Port);
        Assert.DoesNotContain("E ", direct, StringComparison.Ordinal);

        Assert.Equal(direct, await RunScenarioAsync(name, _pooler!.Port));
    }

    /// <summary>The responses to all clients, two rounds of each.</summary>
    private async Task<string> RunScenarioAsync(string name, int port)
    {
        var (setSql, values, sql) = s_cases[name];
        WireClient[] clients = [.. await Task.WhenAll(values.Select(_ => WireClient.ConnectAsync(port)))];
        foreach (var client in clients)
            Assert.True(await client.TryLogInAsync(new WireScript { User = "postgres" }, _database));
        string[] parameters = sql.Contains('$', StringComparison.Ordinal) ? ["1"] : [];
        for (var round = 0; round < 2; round++)
        {
            foreach (var (client, value) in clients.Zip(values))
            {
                await SendMessagesAsync(client, Query(string.Format(null, setSql, value)));
                await SendMessagesAsync(client, Parse($"s{round}", sql), Describe($"s{round}"), Sync);
                for (var earlierRound = 0; earlierRound <= round; earlierRound++)
                    await SendMessagesAsync(client, Bind($"s{earlierRound}", parameters), Execute, Sync);
                await SendMessagesAsync(client, Query("rollback"));
            }
        }

        foreach (var client in clients)
            client.Dispose();
        return string.Join(
            '\n',
            clients.SelectMany(client => client.Received).Where(line => line[0] is 'T' or 'D' or 'E')
        );
    }

    private static async Task SendMessagesAsync(
        WireClient client,
        params Action<System.Buffers.IBufferWriter<byte>>[] step
    )
    {
        await client.SendMessagesAsync(step);
        var (code, count) = GetExpectedEnd(step);
        Assert.True(await client.ReadUntilAsync(code, count), string.Join('\n', client.Received));
    }
}
