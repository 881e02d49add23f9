using System.Globalization;
using Dcp.Terminal;
using Dcp.Workload.DataGeneration;

namespace Dcp.Tests.Workload;

public sealed class ColumnGeneratorTests
{
    [Fact]
    public void A_unique_number_may_begin_below_zero() =>
        Assert.Equal("-3", Unique("int8", new ValueBounds(null, -5, null)).Generate(2));

    [Fact]
    public void A_unique_date_ends_with_the_calendar()
    {
        var dates = Unique("date", new ValueBounds(null, null, null));

        Assert.Equal(
            "0001-01-02",
            dates.Generate(DateTime.Parse("2025-12-31", CultureInfo.InvariantCulture).Ticks / TimeSpan.TicksPerDay)
        );
        Assert.Throws<BadInputException>(() => dates.Generate(1_000_000));
    }

    private static ColumnGenerator Unique(string type, ValueBounds bounds) =>
        new(new TableColumn(1, "id", type, -1, true, false, []), bounds, isUnique: true, new Random(1));
}
