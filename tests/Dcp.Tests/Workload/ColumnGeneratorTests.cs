using System.Globalization;
using Dcp.Terminal;
using Dcp.Workload.DataGeneration;

namespace Dcp.Tests.Workload;

public sealed class ColumnGeneratorTests
{
    [Fact]
    public void A_unique_number_may_begin_below_zero() =>
        Assert.Equal("-3", CreateGenerator("int8", "CHECK ((v >= '-5'::integer))", uniqueRows: 3).Generate(2));

    [Fact]
    public void Unique_dates_run_out_at_the_start_of_the_calendar()
    {
        var dates = CreateGenerator("date", "", uniqueRows: 2_000_000);

        Assert.Equal(
            "0001-01-02",
            dates.Generate(DateTime.Parse("2025-12-31", CultureInfo.InvariantCulture).Ticks / TimeSpan.TicksPerDay)
        );
        Assert.Throws<BadInputException>(() => dates.Generate(1_000_000));
    }

    [Theory]
    [InlineData("CHECK (((v >= '2025-06-01'::date) AND (v <= CURRENT_DATE)))", "2026-01-01")]
    [InlineData("CHECK (((v >= '2020-01-01'::date) AND (v < '2100-01-01'::date)))", "2026-01-01")]
    [InlineData("CHECK (((v >= '2025-12-01'::date) AND (v < '2030-01-01'::date)))", "2029-12-31")]
    public void Unique_dates_are_in_the_past_if_it_has_enough(string check, string latest) =>
        Assert.Equal(latest, CreateGenerator("date", check, uniqueRows: 100).Generate(0));

    /// <summary>The system tests let PostgreSQL print the checks. The first rows are in CockroachDB's form.</summary>
    [Theory]
    [InlineData("int8", "CHECK ((v BETWEEN (-2):::INT8 AND 1:::INT8))", "-1 -2 0 1")]
    [InlineData("int8", "CHECK (((v > 0:::INT8) AND (v < 5:::INT8)) AND (v != 2:::INT8))", "1 3 4")]
    [InlineData("int8", "CHECK (((v BETWEEN 1 AND 4) AND (v NOT IN (2, 3))))", "1 4")]
    [InlineData("text", "CHECK ((v IN ('new':::STRING, 'it''s':::STRING)))", "it's new")]
    [InlineData("date", "CHECK (((v >= '2020-02-28'::DATE) AND (v < '2020-03-01'::DATE)))", "2020-02-28 2020-02-29")]
    [InlineData("text", """CHECK ((v = ANY ('{a,"b,c"}'::text[]))) NOT VALID""", "a b,c")]
    [InlineData("text", "CHECK ((lower(v) = ANY (ARRAY['a OR b'::text, ')'::text])))", ") a OR b")]
    [InlineData("int4", "CHECK (((v = 7) OR (v = 8) OR is_special(v)))", "7 8")]
    [InlineData("int4", "CHECK (((abs(v) < 3) AND ((v % 10) <> 9)))", "0 1 2")]
    [InlineData("int4", "CHECK (((COALESCE(v, 0) >= 1) AND (COALESCE(v, 0) <= (2 * 2))))", "1 2 3 4")]
    [InlineData("int4", "CHECK (((v + 0) < 4))", "1 2 3")]
    [InlineData("int4", "CHECK ((((v - 1) >= 3) AND ((2 * (v + 1)) <= 14)))", "4 5 6")]
    [InlineData("int4", "CHECK ((2 > (v / 2)))", "1 2 3")]
    [InlineData("int4", "CHECK ((sqrt((v)::double precision) < (4)::double precision))", "1 2 3")]
    [InlineData("int4", "CHECK ((((v * v) > 2) AND ((v % 100) <= 5)))", "3 4 5")]
    [InlineData("numeric", "CHECK (((v >= 0.01) AND (v <= 0.03) AND (v = round(v, 2))))", "0.01 0.02 0.03")]
    [InlineData("text", """CHECK (("left"(v, 1) = ANY (ARRAY['x'::text, 'y'::text])))""", "x y")]
    [InlineData("text", """CHECK ((((v COLLATE "C") = ANY (ARRAY['x'::text, 'y'::text])) IS TRUE))""", "x y")]
    [InlineData("text", "CHECK (\nCASE\n    WHEN (v = 'x'::text) THEN true\n    ELSE false\nEND)", "x")]
    [InlineData("timetz", "CHECK ((v = '09:00:00+02'::time with time zone))", "09:00:00+02")]
    public void A_check_gives_exactly_its_values(string type, string check, string expected)
    {
        var generator = CreateGenerator(type, check);

        var values = Enumerable.Range(0, 200).Select(row => generator.Generate(row));

        Assert.Equal(expected, string.Join(' ', values.Distinct().Order(StringComparer.Ordinal)));
    }

    [Theory]
    [InlineData("int4", "CHECK ((v <> 0))")]
    [InlineData("int4", "CHECK ((NOT (v > 5000)))")]
    [InlineData("date", "CHECK ((v <= CURRENT_DATE))")]
    [InlineData("date", "CHECK (((v >= '1900-01-01'::date) AND (v < '2100-01-01'::date)))")]
    [InlineData("text", "CHECK ((length(v) = ANY (ARRAY[2, 3])))")]
    [InlineData("text", "CHECK (((v ~~ '%@%'::text) OR (v = ''::text)))")]
    [InlineData("int4", "CHECK (((v = 0) OR is_valid(v)))")]
    [InlineData("int4", "CHECK (((v * '-1'::integer) < 0))")]
    [InlineData("numeric", "CHECK (((v * 1e-20) > -1e19))")]
    [InlineData("date", "CHECK (((v + 30) > '2000-01-01'::date))")]
    public void A_check_that_allows_the_usual_values_or_is_not_understood_changes_none(string type, string check)
    {
        var plain = CreateGenerator(type, "");
        var constrained = CreateGenerator(type, check);

        Assert.All(Enumerable.Range(0, 50), row => Assert.Equal(plain.Generate(row), constrained.Generate(row)));
    }

    [Fact]
    public void A_seed_keeps_its_data_in_a_range_that_shows_every_digit_of_the_random_number()
    {
        var generator = CreateGenerator("numeric", "CHECK (((v >= 0) AND (v <= 100000000000000000)))");

        Assert.Equal(
            ["24866858415709300.00", "11074397718102900.00", "46701067987224600.00", "77160412202198200.00"],
            Enumerable.Range(0, 4).Select(row => generator.Generate(row))
        );
    }

    private static ColumnGenerator CreateGenerator(string type, string check, long? uniqueRows = null)
    {
        TableColumn column = new(1, "v", type, type, -1, true, false, []);
        return new(column, new CheckReader(column).Read([check]), uniqueRows, new Random(1));
    }
}
