using Dcp.Server.Config;

namespace Dcp.Tests.Config;

public sealed class LocalityValueTests
{
    [Theory]
    [InlineData("region=eu,zone=a", "region=eu,zone=a", 0)]
    [InlineData("region=eu,zone=a", "region=eu,zone=b", 1)]
    [InlineData("region=eu,zone=a", "region=us,zone=a", 2)]
    [InlineData("region=eu", "cloud=x,region=eu,zone=q", 0)]
    [InlineData("region=eu", "", 1)]
    public void Distance_counts_the_tiers_from_the_first_mismatch_on(string home, string other, int distance) =>
        Assert.Equal(distance, Locality.Parse(home)!.DistanceTo(new Locality(other)));

    [Theory]
    [InlineData("eu-west1")]
    [InlineData("region=")]
    [InlineData("=eu")]
    [InlineData(",")]
    public void Malformed_localities_are_rejected(string text) => Assert.Null(Locality.Parse(text));
}
