using System.Globalization;
using Dcp.Terminal;
using Dcp.Workload.DataGeneration;

namespace Dcp.Tests.Workload;

public sealed class ColumnGeneratorTests
{
    [Fact]
    public void A_unique_number_may_begin_below_zero() =>
        Assert.Equal("-3", CreateUniqueGenerator("int8", new ValueBounds(null, -5, null)).Generate(2));

    [Fact]
    public void Unique_dates_run_out_at_the_start_of_the_calendar()
    {
        var dates = CreateUniqueGenerator("date", new ValueBounds(null, null, null));

        Assert.Equal(
            "0001-01-02",
            dates.Generate(DateTime.Parse("2025-12-31", CultureInfo.InvariantCulture).Ticks / TimeSpan.TicksPerDay)
        );
        Assert.Throws<BadInputException>(() => dates.Generate(1_000_000));
    }

    private static ColumnGenerator CreateUniqueGenerator(string type, ValueBounds bounds) =>
        new(new TableColumn(1, "id", type, -1, true, false, []), bounds, isUnique: true, new Random(1));
}
