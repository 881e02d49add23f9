using Dcp.Server.Pools;

namespace Dcp.Tests.Pools;

public sealed class ParameterValuesTests
{
    private static ParameterValues Create(params (string Name, string Value)[] items) =>
        items.Aggregate(ParameterValues.Empty, (values, item) => values.With(item.Name, item.Value));

    [Fact]
    public void Equal_sets_converge_on_the_oldest_in_any_order()
    {
        ParameterValues[] sets =
        [
            .. Enumerable
                .Range(0, 6)
                .Select(i => i % 2 == 0 ? Create(("a", "1"), ("b", "2")) : Create(("B", "2"), ("a", "1"))),
        ];
        var oldest = sets[0];
        var random = new Random(1);
        for (var round = 0; round < 200; round++)
        {
            var (leftIndex, rightIndex) = (random.Next(sets.Length), random.Next(sets.Length));
            sets[leftIndex] = sets[rightIndex] = ParameterValues.Canonicalize(sets[leftIndex], sets[rightIndex]);
        }

        Assert.All(sets, set => Assert.Same(oldest, set));
    }

    [Theory]
    [InlineData("utf8", "UTF8")]
    [InlineData("UTF8", "utf8")]
    public void The_spelling_of_the_server_is_kept(string clientSpelling, string serverSpelling)
    {
        var (clientValues, serverValues) = (
            Create(("client_encoding", clientSpelling)),
            Create(("client_encoding", serverSpelling))
        );

        Assert.True(clientValues.Matches(serverValues));
        Assert.Same(serverValues, ParameterValues.Canonicalize(clientValues, serverValues));
    }

    [Fact]
    public void Sets_match_only_with_the_same_parameters_and_equivalent_values()
    {
        Assert.False(Create(("search_path", "A")).Matches(Create(("search_path", "a"))));
        Assert.True(Create(("TimeZone", "utc")).Matches(Create(("timezone", "UTC"))));
        Assert.False(Create(("a", "1")).Matches(Create(("a", "1"), ("b", "2"))));
        Assert.False(Create(("a", "1"), ("b", "2")).Matches(Create(("a", "1"))));
    }
}
