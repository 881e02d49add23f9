using Dcp.Terminal;
using Dcp.Workload.Workloads;

namespace Dcp.Tests.Workload;

public sealed class WorkloadArgumentsTests
{
    private static readonly WorkloadArgument[] KnownArguments =
    [
        WorkloadArgument.Number("delay", 100, 0, 1000, "pause"),
        WorkloadArgument.Flag("txn_pooling", "pooled"),
    ];

    [Fact]
    public void Missing_arguments_have_their_defaults()
    {
        var arguments = WorkloadArguments.Validate(KnownArguments, new Dictionary<string, string>());

        Assert.Equal(100, arguments.GetInt("delay"));
        Assert.False(arguments.IsSet("txn_pooling"));
        Assert.False(arguments.IsSet("something_else"));
    }

    [Fact]
    public void Given_arguments_are_used_and_shown_in_the_workloads_order()
    {
        var arguments = WorkloadArguments.Validate(
            KnownArguments,
            WorkloadArguments.ReadJson("""{"txn_pooling": true, "delay": "0"}""")
        );

        Assert.Equal([new("delay", "0"), new("txn_pooling", "true")], arguments.ToDictionary());
        Assert.True(arguments.IsSet("txn_pooling"));
    }

    [Theory]
    [InlineData("""{"dela": 1}""", "unknown argument 'dela'; available: delay, txn_pooling")]
    [InlineData("""{"delay": 1001}""", "argument delay: '1001' is invalid; expected 0 to 1000")]
    [InlineData("""{"delay": -1}""", "argument delay: '-1' is invalid; expected 0 to 1000")]
    [InlineData("""{"delay": 1.5}""", "argument delay: '1.5' is invalid; expected 0 to 1000")]
    [InlineData(
        """{"delay": 99999999999999999999}""",
        "argument delay: '99999999999999999999' is invalid; expected 0 to 1000"
    )]
    [InlineData("""{"txn_pooling": 2}""", "argument txn_pooling: '2' is invalid; expected true or false")]
    [InlineData("""{"delay": [1]}""", "argument delay: [1] is not a number, string or boolean")]
    [InlineData("""{"delay": null}""", "argument delay: null is not a number, string or boolean")]
    [InlineData("""{"delay": 1, "delay": 2}""", "argument delay is given twice")]
    [InlineData("[]", "arguments must be a JSON object, such as {\"delay\": 100}")]
    public void Invalid_values_are_rejected_with_the_allowed_ones(string json, string expectedError)
    {
        var exception = Assert.Throws<BadInputException>(() =>
            WorkloadArguments.Validate(KnownArguments, WorkloadArguments.ReadJson(json))
        );

        Assert.Equal(expectedError, exception.Message);
    }

    [Fact]
    public void Missing_required_arguments_are_an_error()
    {
        WorkloadArgument[] known =
        [
            WorkloadArgument.Text("aid", null, "which account"),
            WorkloadArgument.Text("name", "none", "a name"),
        ];
        var exception = Assert.Throws<BadInputException>(() =>
            WorkloadArguments.Validate(known, new Dictionary<string, string>())
        );

        Assert.Equal("argument aid is required: which account", exception.Message);
        Assert.Equal(
            "none",
            WorkloadArguments.Validate(known, new Dictionary<string, string> { ["aid"] = "1e3" }).GetText("name")
        );
    }

    [Theory]
    [InlineData("")]
    [InlineData("{")]
    [InlineData("delay=1")]
    public void Text_that_is_not_JSON_is_rejected(string text)
    {
        var exception = Assert.Throws<BadInputException>(() => WorkloadArguments.ReadJson(text));

        Assert.StartsWith("arguments are not valid JSON: ", exception.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void An_unknown_workload_is_rejected_with_the_list_of_known_ones()
    {
        var exception = Assert.Throws<BadInputException>(() => WorkloadRegistry.Find("fligths"));

        Assert.StartsWith(
            "unknown workload 'fligths'; available: flights",
            exception.Message,
            StringComparison.Ordinal
        );
    }

    [Fact]
    public void Every_default_is_allowed_and_every_name_is_used_once()
    {
        foreach (var workload in WorkloadRegistry.All)
        {
            WorkloadArgument[] arguments = [.. workload.Arguments, .. workload.InitArguments];

            Assert.All(arguments, a => Assert.Equal(a.Default, a.Parse(a.Default!)));
            Assert.Equal(arguments.Length, arguments.Select(a => a.Name).Distinct().Count());
            Assert.Equal(workload.Operations.Count, workload.Operations.Distinct().Count());
        }
    }
}
