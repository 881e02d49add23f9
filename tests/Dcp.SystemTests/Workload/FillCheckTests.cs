using System.Globalization;
using Dcp.SystemTests.Support;

namespace Dcp.SystemTests.Workload;

/// <summary>PostgreSQL prints the checks that <c>fill</c> reads, and judges the rows that it writes.</summary>
public sealed class FillCheckTests(PostgresFixture postgres)
{
    private const int Rows = 60;

    /// <summary>Each type with the first of its constants, their distance and their number.</summary>
    private static readonly OrderedType[] s_types =
    [
        Number("smallint", -30_000, 1, 60_000),
        Number("int", -50, 1, 100),
        Number("bigint", -9_000_000_000_000_000_000m, 1_000_000_000_000_000, 18_000),
        Number("numeric(3, 2)", -9, 0.01m, 1800),
        Number("numeric(5, 4)", -1, 0.0001m, 20_000),
        Number("numeric(12, 10)", -0.00000001m, 0.0000000001m, 200),
        Number("numeric(20)", -1000, 1, 2000),
        Number("numeric", -0.1m, 0.001m, 200),
        Number("float8", -10, 0.1m, 200),
        Number("real", -10, 0.1m, 200),
        Number("real", 20_000_000, 1024, 200),
        Moment("date", "yyyy-MM-dd", TimeSpan.FromDays(1), 200),
        Moment("date", "yyyy-MM-dd", TimeSpan.FromDays(365), 200),
        Moment("timestamp", "yyyy-MM-dd HH:mm:ss.fff", TimeSpan.FromMilliseconds(250), 200),
        Moment("timestamp(0)", "yyyy-MM-dd HH:mm:ss", TimeSpan.FromSeconds(1), 200),
        Moment("timestamptz", "yyyy-MM-dd HH:mm:ss'+02'", TimeSpan.FromHours(5000), 200),
        Moment("time", "HH:mm", TimeSpan.FromMinutes(5), 200),
    ];

    [Theory]
    [InlineData("numeric(5,4) CHECK (v > 0 AND v < 1)")]
    [InlineData("numeric(3,2) CHECK (v >= 0 AND v < 1)")]
    [InlineData("numeric(3,2) CHECK (v > 0 AND v <= 1)")]
    [InlineData("numeric(3,2) CHECK (v <= 0)")]
    [InlineData("int CHECK (v <= 0)")]
    [InlineData("int CHECK (v <= 1)")]
    [InlineData("int CHECK (v > 0.5 AND v < 2.5)")]
    [InlineData("int UNIQUE CHECK (v <= 10)")]
    [InlineData("numeric UNIQUE CHECK (v > 0 AND v < 0.1)")]
    [InlineData("numeric CHECK (v >= 10 AND scale(v) <= 2)")]
    [InlineData("int CHECK (v >= 100) CHECK (length(v::text) <= 6)")]
    [InlineData("money CHECK (v < '-1000'::money)")]
    [InlineData("varchar(16) CHECK (v = 'open' OR v = 'closed')")]
    [InlineData("char(3) CHECK (v IN ('a', 'b') OR v IS NULL)")]
    [InlineData("date CHECK (v BETWEEN '1920-01-01' AND '2010-01-01')")]
    [InlineData("date CHECK (v > '2030-01-01')")]
    [InlineData("timestamptz CHECK (v < date '1990-01-01')")]
    [InlineData("year")]
    [InlineData("recent_year CHECK (v < 2003)")]
    [InlineData("color")]
    [InlineData("good_mood")]
    public async Task A_check_is_met_with_varied_values(string definition)
    {
        const string Types = """
            CREATE DOMAIN year AS int CHECK (VALUE >= 1901 AND VALUE <= 2155);
            CREATE DOMAIN recent_year AS year CHECK (VALUE > 2000);
            CREATE DOMAIN color AS varchar(5) CHECK (VALUE IN ('red', 'green'));
            CREATE TYPE mood AS ENUM ('calm', 'glad', 'angry');
            CREATE DOMAIN good_mood AS mood CHECK (VALUE <> 'angry');
            """;

        await AssertFilledAsync([$"{Types} CREATE TABLE t0 (v {definition} NOT NULL)"]);
    }

    [Fact]
    public async Task Random_checks_are_met_with_varied_values()
    {
        Random random = new(1);

        await AssertFilledAsync([.. Enumerable.Range(0, Effort.Scale(600)).Select(index => DrawTable(random, index))]);
    }

    /// <summary>Every drawn check allows at least two values.</summary>
    private static string DrawTable(Random random, int index)
    {
        var type = s_types[index % s_types.Length];
        SortedSet<int> steps = [];
        while (steps.Count < 4)
            steps.Add(3 * random.Next(1, type.Count / 3));
        var constants = steps.Select(type.GetConstant).ToArray();
        var name = random.Next(3) == 0 ? "VALUE" : "v";

        // A real never equals a constant such as 0.1 without a cast.
        var points = constants.Select(constant => $"CAST({constant} AS {type.Name})").ToArray();
        var check = random.Next(9) switch
        {
            0 => Above(0),
            1 => Below(3),
            2 => $"{Above(0)} AND {Below(1)}",
            3 => $"{name} BETWEEN {constants[1]} AND {constants[2]}",
            4 => $"{Above(0)} AND {Below(1)} OR {Above(2)} AND {Below(3)}",
            5 => $"{name} IN ({string.Join(", ", points)})",
            6 => $"{name} = {points[0]} OR {points[2]} = {name}",
            7 => $"{name} IS NULL OR {Above(0)} AND {Below(2)} AND {name} <> {constants[1]}",
            _ => $"{Above(0)} AND {Below(3)}) CHECK ({Above(1)} AND {Below(2)}",
        };
        return name == "v"
            ? $"CREATE TABLE t{index} (v {type.Name} NOT NULL CHECK ({check}))"
            : $"CREATE DOMAIN d{index} AS {type.Name} CHECK ({check}); CREATE TABLE t{index} (v d{index} NOT NULL)";

        string Above(int i) => Compare(name, constants[i]);

        string Below(int i) => Compare(constants[i], name);

        string Compare(string greater, string less)
        {
            var orEqual = random.Next(2) == 0 ? "=" : "";
            return random.Next(2) == 0 ? $"{greater} >{orEqual} {less}" : $"{less} <{orEqual} {greater}";
        }
    }

    /// <param name="tables">Statements that create the tables t0, t1 and so on.</param>
    private async Task AssertFilledAsync(string[] tables)
    {
        var database = await postgres.CreateDatabaseAsync();
        await using var connection = await postgres.ConnectAsync(database, Users.Admin);
        await connection.ExecuteAsync(
            $"ALTER DATABASE {database} SET DateStyle = German; ALTER DATABASE {database} SET TimeZone = 'Asia/Kolkata'"
        );
        await connection.ExecuteAsync(string.Join(';', tables));

        await FillTests.FillAsync(FlightsFixture.GetUri(postgres.Port, database, Users.Admin), $"{Rows}");

        foreach (var (index, table) in tables.Index())
        {
            var verdict = $"select (count(*) = {Rows} and count(distinct v) > 1)::text from t{index}";
            Assert.True(await connection.ScalarAsync(verdict) == "true", $"the values do not vary: {table}");
        }
    }

    private static OrderedType Number(string name, decimal first, decimal step, int count) =>
        new(name, count, steps => $"({first + (steps * step)})");

    private static OrderedType Moment(string name, string format, TimeSpan step, int count)
    {
        DateTime first = new(1950, 1, 1, 0, 0, 0, DateTimeKind.Unspecified);
        return new(name, count, steps =>
            $"'{(first + (steps * step)).ToString(format, CultureInfo.InvariantCulture)}'"
        );
    }

    private sealed record OrderedType(string Name, int Count, Func<int, string> GetConstant);
}
