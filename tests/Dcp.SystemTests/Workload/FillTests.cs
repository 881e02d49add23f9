using Dcp.SystemTests.Cockroach.Fake;
using Dcp.SystemTests.Support;
using Dcp.Terminal;
using Dcp.Workload.DataGeneration;

namespace Dcp.SystemTests.Workload;

public sealed class FillTests(PostgresFixture postgres)
{
    private const string BaseSchemaSql = """
        CREATE TABLE people (
            id bigserial PRIMARY KEY, email text UNIQUE NOT NULL, name varchar(12) NOT NULL, born date, boss bigint REFERENCES people,
            score numeric(4, 2) NOT NULL CHECK (score >= 0), settings jsonb NOT NULL DEFAULT '{}', tags text[] NOT NULL);
        CREATE TABLE products (id int PRIMARY KEY, price numeric(8, 2) CHECK (price > 0), picture bytea, seen timestamptz DEFAULT now());
        CREATE TABLE orders (
            id int GENERATED ALWAYS AS IDENTITY PRIMARY KEY, buyer bigint NOT NULL REFERENCES people, token uuid UNIQUE NOT NULL,
            status text NOT NULL CHECK (status IN ('new', 'paid', 'sent')), total int GENERATED ALWAYS AS (1 + 1) STORED);
        """;

    private const string ShopSchemaSql = """
        CREATE TYPE mood AS ENUM ('calm', 'it''s fine');
        CREATE DOMAIN code AS varchar(6) NOT NULL;
        CREATE TABLE "Order line" (
            "order" int REFERENCES orders, product int REFERENCES products, "how many" smallint CHECK ("how many" BETWEEN 1 AND 5),
            feeling mood, label code, PRIMARY KEY ("order", product));
        CREATE TABLE passports (person bigint PRIMARY KEY REFERENCES people, number char(9) UNIQUE NOT NULL);
        """;

    internal static async Task<List<string>> FillAsync(string uri, string rowCounts, params string[] columnValues)
    {
        ProgressLines progress = new();
        await SchemaFiller.RunAsync(
            uri,
            FillOptions.Parse(rowCounts, columnValues, seed: 1),
            _ => Task.CompletedTask,
            progress,
            TestContext.Current.CancellationToken
        );
        return progress.Lines;
    }

    [Fact]
    public async Task Fill_respects_constraints_and_skips_tables_that_have_rows()
    {
        var database = await postgres.CreateDatabaseAsync();
        await using var connection = await postgres.ConnectAsync(database, Users.Admin);
        await connection.ExecuteAsync(BaseSchemaSql + ShopSchemaSql);

        var progress = await FillAsync(
            FlightsFixture.GetUri(postgres.Port, database, Users.Admin),
            "300,people=200,Order line=2000",
            "people.name=Ada|Ben"
        );

        Assert.Equal(
            [
                "public.people: 200 rows",
                "public.orders: 300 rows",
                "public.passports: 200 rows",
                "public.products: 300 rows",
                "public.Order line: 2,000 rows",
            ],
            progress
        );
        Assert.Equal("2", await connection.ScalarAsync("select count(distinct name) from people"));
        Assert.Equal("3", await connection.ScalarAsync("select count(distinct status) from orders"));
        Assert.Equal("5", await connection.ScalarAsync("select count(distinct \"how many\") from \"Order line\""));

        Assert.All(await FillAsync(FlightsFixture.GetUri(postgres.Port, database, Users.Admin), "10"), line =>
            Assert.EndsWith("skipped, already has rows", line, StringComparison.Ordinal)
        );
        Assert.Equal("200", await connection.ScalarAsync("select count(*) from people"));
    }

    [Fact]
    public async Task Fill_respects_covering_and_expression_indexes_and_foreign_keys_that_share_a_column()
    {
        var database = await postgres.CreateDatabaseAsync();
        await using var connection = await postgres.ConnectAsync(database, Users.Admin);
        await connection.ExecuteAsync(
            """
            CREATE TABLE seats (number int NOT NULL CHECK (number BETWEEN 1 AND 200), guest text NOT NULL);
            CREATE UNIQUE INDEX ON seats (number) INCLUDE (guest);
            CREATE TABLE towns ("City" varchar(40), text text, country text, EXCLUDE (country WITH =));
            CREATE UNIQUE INDEX ON towns (lower("City")) INCLUDE (text) WHERE text <> '';
            CREATE TABLE folders (id serial PRIMARY KEY, parent int REFERENCES folders, name text);
            CREATE UNIQUE INDEX ON folders (name, coalesce(parent, -1));
            CREATE TABLE jobs (
                args jsonb CHECK (jsonb_typeof(args) = 'array'), notes json CHECK (json_typeof(notes) = 'object'),
                priority int DEFAULT 1 CHECK (priority IN (1, 5)), share numeric CHECK (share IN (-1, 0.5, 2)));
            CREATE TABLE tenants (id int PRIMARY KEY);
            CREATE TABLE users (tenant int REFERENCES tenants, id int, PRIMARY KEY (tenant, id));
            CREATE TABLE teams (tenant int REFERENCES tenants, id int, PRIMARY KEY (tenant, id));
            CREATE TABLE members (
                tenant int REFERENCES tenants, member int, team int,
                FOREIGN KEY (tenant, member) REFERENCES users, FOREIGN KEY (tenant, team) REFERENCES teams);
            """
        );

        var progress = await FillAsync(FlightsFixture.GetUri(postgres.Port, database, Users.Admin), "200");

        Assert.Equal(8, progress.Count(line => line.EndsWith(": 200 rows", StringComparison.Ordinal)));
        Assert.Equal("200", await connection.ScalarAsync("select count(priority) from jobs"));
        Assert.Equal("3", await connection.ScalarAsync("select count(distinct share) from jobs"));
    }

    [Fact]
    public async Task The_tables_of_extensions_get_rows_only_by_name_and_foreign_keys_can_refer_to_them()
    {
        Prerequisites.RequirePackages("postgresql-postgis");
        var database = await postgres.CreateDatabaseAsync();
        await using var connection = await postgres.ConnectAsync(database, Users.Admin);
        await connection.ExecuteAsync(
            $"""
            CREATE EXTENSION postgis_topology CASCADE;
            CREATE TABLE queue (id int);
            ALTER EXTENSION postgis ADD TABLE queue;
            CREATE TABLE maps (srid int NOT NULL REFERENCES spatial_ref_sys);
            CREATE TABLE styles AS SELECT 1 AS id;
            ALTER TABLE styles ADD PRIMARY KEY (id);
            ALTER EXTENSION postgis ADD TABLE styles;
            CREATE TABLE drafts (srid int NOT NULL REFERENCES spatial_ref_sys, style int UNIQUE REFERENCES styles);
            GRANT SELECT ON styles TO {Users.Scram};
            GRANT SELECT, INSERT ON drafts TO {Users.Scram};
            """
        );
        var uri = FlightsFixture.GetUri(postgres.Port, database, Users.Admin);

        Assert.Equal(
            ["public.drafts: 20 rows"],
            await FillAsync(FlightsFixture.GetUri(postgres.Port, database, Users.Scram), "20")
        );
        Assert.Equal(["public.drafts: skipped, already has rows", "public.maps: 20 rows"], await FillAsync(uri, "20"));
        Assert.Equal(["public.queue: 5 rows"], await FillAsync(uri, "0,queue=5"));
    }

    [Fact]
    public async Task A_foreign_key_chooses_among_the_keys_that_its_values_or_checks_allow()
    {
        var database = await postgres.CreateDatabaseAsync();
        await using var connection = await postgres.ConnectAsync(database, Users.Admin);
        await connection.ExecuteAsync(
            """
            CREATE TABLE events (id int PRIMARY KEY) PARTITION BY HASH (id);
            CREATE TABLE even PARTITION OF events FOR VALUES WITH (MODULUS 2, REMAINDER 0);
            CREATE TABLE odd PARTITION OF events FOR VALUES WITH (MODULUS 2, REMAINDER 1);
            CREATE TABLE customers (id int PRIMARY KEY);
            INSERT INTO customers SELECT generate_series(1, 200010);
            CREATE TABLE shops (name text PRIMARY KEY);
            INSERT INTO shops VALUES ('it''s'), ('a\b'), ('other');
            CREATE TABLE orders (
                customer int REFERENCES customers, shop text REFERENCES shops, event int NOT NULL REFERENCES events,
                vip int NOT NULL REFERENCES customers CHECK (vip < 3), day date, path text);
            """
        );
        var uri = FlightsFixture.GetUri(postgres.Port, database, Users.Admin);
        string[] values =
        [
            "orders.customer=200009..9999999999",
            @"orders.shop=it's|a\b|closed",
            "orders.event=1..2",
            "orders.day=2020-02-28..2020-03-01",
            "orders.path=../a",
        ];

        await FillAsync(uri, "200", values);

        Assert.Equal(
            @"200009 200010, a\b it's, 1 2, 1 2, 2020-02-28 2020-02-29 2020-03-01, ../a",
            await connection.ScalarAsync(
                "select concat_ws(', ', "
                    + string.Join(
                        ", ",
                        from column in (string[])["customer", "shop", "event", "vip", "day", "path"]
                        select $"string_agg(distinct coalesce({column}::text, 'NULL'), ' ')"
                    )
                    + ") from orders"
            )
        );
        Assert.Contains(
            "public.orders: skipped, already has rows, so --set has no effect on it",
            await FillAsync(uri, "200", values)
        );
    }

    [Fact]
    public async Task Foreign_keys_come_from_all_rows_of_a_large_table()
    {
        var database = await postgres.CreateDatabaseAsync();
        await using var connection = await postgres.ConnectAsync(database, Users.Admin);
        await connection.ExecuteAsync(
            """
            CREATE UNLOGGED TABLE users AS SELECT id, id % 7 AS tenant FROM generate_series(1, 250000) AS id;
            ALTER TABLE users ADD PRIMARY KEY (id), ADD UNIQUE (tenant, id);
            CREATE UNLOGGED TABLE profiles (id int PRIMARY KEY REFERENCES users);
            CREATE UNLOGGED TABLE orders (
                tenant int, buyer int, seller int, FOREIGN KEY (tenant, buyer) REFERENCES users (tenant, id),
                FOREIGN KEY (tenant, seller) REFERENCES users (tenant, id));
            """
        );

        await FillAsync(FlightsFixture.GetUri(postgres.Port, database, Users.Admin), "300000,orders=1000");

        Assert.Equal("250000", await connection.ScalarAsync("select count(*) from profiles"));
        Assert.Equal(
            "10 10",
            await connection.ScalarAsync(
                "select count(distinct (buyer - 1) / 25000) || ' ' || count(distinct (seller - 1) / 25000) from orders"
            )
        );
    }

    [Fact]
    public async Task Row_level_security_stops_a_fill_with_its_remedy()
    {
        var database = await postgres.CreateDatabaseAsync();
        await using var connection = await postgres.ConnectAsync(database, Users.Admin);
        await connection.ExecuteAsync(
            "CREATE TABLE notes (body text); ALTER TABLE notes ENABLE ROW LEVEL SECURITY; GRANT ALL ON notes TO public"
        );

        var error = await Assert.ThrowsAsync<ExternalFailureException>(() =>
            FillAsync(FlightsFixture.GetUri(postgres.Port, database, Users.Scram), "5")
        );

        Assert.EndsWith("the table's owner or one with BYPASSRLS", error.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("orders.id=1000..2000", "the database generates this column's values")]
    [InlineData("orders.note=1..5", "type varchar has no ranges")]
    [InlineData("orders.note=short|too long", "'too long' is too long for type character varying(5)")]
    [InlineData("orders.total=5..1", "the range 5..1 is empty")]
    [InlineData("orders.total=0.1..0.9", "the range holds no value of type integer")]
    [InlineData("orders.total=1..", "expected a range such as 1..5, got '1..'")]
    [InlineData("orders.total=0..9", "'0' violates CHECK ((total > 0))")]
    [InlineData("orders.total=1|many", "invalid input syntax for type integer")]
    [InlineData("orders.total=1 orders.total=2", "given twice")]
    [InlineData("orders.day=1..5", "expected a range such as 2025-01-01..2025-06-30")]
    [InlineData("orders.year=1800|2000", "violates check constraint")]
    [InlineData("orders.code=1|2|2", "enough only for --rows orders=2")]
    [InlineData("orders.parent=1..5", "references its own table")]
    [InlineData("orders.customer=6..9", "customers has no such key")]
    [InlineData("unused.id=1", "the table gets no rows; add unused=N to --rows")]
    public async Task Values_that_cannot_be_honored_are_refused_before_anything_is_written(string values, string reason)
    {
        var database = await postgres.CreateDatabaseAsync();
        await using var connection = await postgres.ConnectAsync(database, Users.Admin);
        await connection.ExecuteAsync(
            """
            CREATE DOMAIN year AS int CHECK (VALUE > 1900);
            CREATE TABLE first (id serial);
            CREATE TABLE unused (id int);
            CREATE TABLE customers (id int PRIMARY KEY);
            INSERT INTO customers SELECT generate_series(1, 5);
            CREATE TABLE orders (
                id serial PRIMARY KEY, note varchar(5), total int CHECK (total > 0), day date, year year, code int UNIQUE,
                parent int REFERENCES orders, customer int REFERENCES customers);
            """
        );

        var error = await Assert.ThrowsAsync<BadInputException>(() =>
            FillAsync(
                FlightsFixture.GetUri(postgres.Port, database, Users.Admin),
                "10,unused=0",
                [.. values.Split(" orders.").Select((value, index) => index == 0 ? value : $"orders.{value}")]
            )
        );

        Assert.StartsWith($"--set {values.Split('=')[0]}: ", error.Message, StringComparison.Ordinal);
        Assert.Contains(reason, error.Message, StringComparison.Ordinal);

        // A rollback would not undo this.
        Assert.Equal("1", await connection.ScalarAsync("select nextval('first_id_seq')"));
    }

    [Fact]
    public async Task A_seed_gives_the_data_that_it_gave_in_earlier_releases()
    {
        var database = await postgres.CreateDatabaseAsync();
        await using var connection = await postgres.ConnectAsync(database, Users.Admin);
        await connection.ExecuteAsync(
            """
            CREATE TABLE t (
                id int PRIMARY KEY, small smallint CHECK (small BETWEEN 1 AND 5), big bigint, price numeric(8, 2), ratio real,
                day date, seen timestamp, opens time, email text, status text CHECK (status IN ('new', 'paid')),
                first_day date UNIQUE, first_seen timestamp UNIQUE, number numeric(9, 1) UNIQUE);
            """
        );

        await FillAsync(FlightsFixture.GetUri(postgres.Port, database, Users.Admin), "500");

        Assert.Equal(
            "2bc4df2d2f56bb4340d1b0a24f7e4d73",
            await connection.ScalarAsync("select md5(string_agg(t::text, '' order by id)) from t")
        );
    }

    [Fact]
    public async Task Fill_finds_the_tables_of_the_fake_for_CockroachDB()
    {
        var database = await postgres.CreateDatabaseAsync();
        await using var connection = await postgres.ConnectAsync(database, Users.Admin);
        await connection.ExecuteAsync("create table orders (id int primary key)");
        using FakeCluster cluster = new(postgres.Port, new() { NodeCount = 1, FollowerReadAge = TimeSpan.Zero });

        Assert.Equal(
            ["public.orders: 50 rows"],
            await FillAsync($"postgresql://{Users.Admin}@{cluster.Address}/{database}", "50")
        );
    }

    [Theory]
    [InlineData("orders=3", null, "3 10000")]
    [InlineData("0,orders=3", null, "3 0")]
    [InlineData("5,orders=3", "y\n", "3 5")]
    [InlineData("5,orders=3", "\n", "0 0")]
    public async Task An_unnamed_table_draws_a_warning_and_on_a_terminal_a_question(
        string rows,
        string? answer,
        string expected
    )
    {
        var database = await postgres.CreateDatabaseAsync();
        await using var connection = await postgres.ConnectAsync(database, Users.Admin);
        await connection.ExecuteAsync("create table orders (id int); create schema jobs create table outbox (id int)");
        var uri = FlightsFixture.GetUri(postgres.Port, database, Users.Admin);
        var command = $"'{await DcpBinary.GetPathAsync()}' workload fill --uri '{uri}' --rows {rows} 2>&1";

        var result = answer is null
            ? await Tool.RunAsync("sh", ["-c", command])
            : await Tool.RunAsync("script", ["-qec", $"TERM=dumb {command}", "/dev/null"], input: answer);

        Assert.Contains("plan: up to 3 rows for public.orders", result.Output, StringComparison.Ordinal);
        Assert.Equal(rows[0] != '0', result.Output.Contains("does not name: jobs.outbox.", StringComparison.Ordinal));
        Assert.Equal(
            expected,
            await connection.ScalarAsync("select count(*) || ' ' || (select count(*) from jobs.outbox) from orders")
        );
    }

    [Theory]
    [InlineData("10,nobody=5", "", "unknown table 'nobody'")]
    [InlineData("many", "", "list of NUMBER or TABLE=NUMBER")]
    [InlineData("10", "wishes.text", "TABLE.COLUMN=ONE|ANOTHER")]
    [InlineData("10", "wishes.color=red", "unknown column 'wishes.color'")]
    [InlineData("10", "", "wishes: ran out of distinct values for unique column id; --rows wishes=5")]
    public async Task Impossible_options_are_rejected_and_no_row_is_written(string rows, string value, string expected)
    {
        var database = await postgres.CreateDatabaseAsync();
        await using var connection = await postgres.ConnectAsync(database, Users.Admin);
        await connection.ExecuteAsync(
            "create table first (id int); create table wishes (id int primary key check (id between 1 and 5))"
        );

        var error = await Assert.ThrowsAsync<BadInputException>(() =>
            FillAsync(
                FlightsFixture.GetUri(postgres.Port, database, Users.Admin),
                rows,
                value.Length > 0 ? [value] : []
            )
        );

        Assert.Contains(expected, error.Message, StringComparison.Ordinal);
        Assert.Equal("0", await connection.ScalarAsync("select count(*) from first"));
    }

    private sealed class ProgressLines : IProgress<string>
    {
        public List<string> Lines { get; } = [];

        public void Report(string value) => Lines.Add(value);
    }
}
