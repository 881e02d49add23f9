using Dcp.Server.Session;

namespace Dcp.Tests.Session;

public sealed class TimeoutSpellingTests
{
    [Theory]
    [InlineData("statement_timeout", "600000", "10min", "600000")]
    [InlineData("lock_timeout", "60 s", "1min", "60 s")]
    [InlineData("lock_timeout", "60", "1min", "1min")]
    [InlineData("lock_timeout", "010", "10ms", "10ms")]
    [InlineData("lock_timeout", "1.5s", "1ms", "1ms")]
    [InlineData("lock_timeout", null, "1s", "1s")]
    [InlineData("app.timeout", "1000", "1s", "1s")]
    public void A_spelling_is_kept_only_for_the_same_time(string name, string? known, string listed, string expected) =>
        Assert.Equal(expected, TimeoutSpelling.Choose(name, known, listed));
}
