using Xunit.Sdk;

namespace Dcp.SystemTests.Support;

public sealed class EventuallyTests
{
    [Fact]
    public async Task The_first_matching_value_is_returned()
    {
        var count = 0;
        Assert.Equal(3, await Eventually.MatchAsync(() => Task.FromResult(++count), value => value > 2));
    }

    [Fact]
    public async Task A_failure_shows_the_condition_the_last_value_and_the_details()
    {
        var failure = await Assert.ThrowsAsync<FailException>(() =>
            Eventually.MatchAsync(() => Task.FromResult(7), value => value < 0, () => "the log", seconds: 0)
        );
        Assert.Equal("Still false after 0 s: value => value < 0\nLast value: 7\nthe log", failure.Message);
    }

    [Fact]
    public Task An_exception_is_not_retried() =>
        Assert.ThrowsAsync<IOException>(() => Eventually.TrueAsync(() => Task.FromException<bool>(new IOException())));
}
