using Dcp.Server.Targets;

namespace Dcp.Tests.Targets;

public sealed class AgentReplyTests
{
    [Fact]
    public void Agent_check_keywords_are_parsed()
    {
        Assert.Equal(
            new AgentReply(true, 75, AdminState.Ready, 30),
            AgentReply.Parse("ready, up 75% maxconn:30 # fine")
        );
        Assert.Equal(new AgentReply(false, null, null, null), AgentReply.Parse("stopped"));
        Assert.Equal(new AgentReply(null, null, AdminState.Drain, null), AgentReply.Parse("DRAIN"));
        Assert.Equal(new AgentReply(null, null, AdminState.Maint, null), AgentReply.Parse("maint"));
    }

    [Theory]
    [InlineData("")]
    [InlineData("what is this")]
    [InlineData("-5% 999999999999% maxconn: maxconn:-1 %")]
    [InlineData("# up")]
    public void Unknown_words_are_ignored(string line) =>
        Assert.Equal(new AgentReply(null, null, null, null), AgentReply.Parse(line));
}
