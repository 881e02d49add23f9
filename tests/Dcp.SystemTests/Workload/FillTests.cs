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

    private static async Task<List<string>> FillAsync(string uri, string rowCounts, params string[] columnValues)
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
