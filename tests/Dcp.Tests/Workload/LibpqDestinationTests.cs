using Dcp.Client;
using Dcp.Terminal;

namespace Dcp.Tests.Workload;

public sealed class LibpqDestinationTests
{
    [Theory]
    [InlineData("postgresql://app@db:5432", "PGDATABASE", "shop", "dbname")]
    [InlineData("postgresql://app@db/shop", "PGPORT", "5433", "port")]
    [InlineData("postgresql://app@:5432/shop", "PGHOST", "db", "host")]
    [InlineData("postgresql://app@db:5432/shop", "PGHOSTADDR", "10.0.0.1", "hostaddr")]
    [InlineData("postgresql://app@db/shop", "PGSERVICE", "reports", "port")]
    public void A_variable_that_would_lead_psql_elsewhere_is_named(
        string uri,
        string variable,
        string value,
        string part
    )
    {
        var error = Assert.Throws<BadInputException>(() => Check(uri, variable, value));

        Assert.StartsWith(
            $"the URI has no {part}, so psql would use {variable}, ",
            error.Message,
            StringComparison.Ordinal
        );
    }

    [Theory]
    [InlineData("postgresql://app@db:5432/shop", "PGDATABASE", "other")]
    [InlineData("postgresql://app@db:5432/shop", "PGSERVICE", "reports")]
    [InlineData("postgresql://app@db/shop?port=6000", "PGPORT", "5433")]
    [InlineData("postgresql://app@db/shop", "PGPORT", "6432")]
    [InlineData("postgresql://app@db/shop", "PGPORT", "")]
    [InlineData("postgresql://app@/shop?hostaddr=10.0.0.1", "PGHOST", "db")]
    [InlineData("postgresql://app@/shop", "PGHOST", "localhost")]
    public void A_variable_that_changes_nothing_is_accepted(string uri, string variable, string value) =>
        Assert.Null(Record.Exception(() => Check(uri, variable, value)));

    /// <summary>Uses a console's settings, which need no process variables. Their port is 6432.</summary>
    private static void Check(string uri, string variable, string value) =>
        LibpqDestination.Check(LibpqSettings.ForConsole(LibpqUrl.Parse(uri)!.Parameters, _ => null), name =>
            name == variable ? value : null
        );
}
