using Dcp.Server.Session;
using Dcp.Server.Sql;
using Dcp.Tests.Admin;
using Dcp.Wire;

namespace Dcp.Tests.Session;

public sealed class ClientRequestTests
{
    [Fact]
    public async Task A_waiting_text_is_analyzed_once_while_its_request_arrives()
    {
        await using var harness = await PoolerHarness.StartAsync();
        var client = harness.Connect("a", "app");
        harness.Connect().Query("PAUSE app");
        List<ClientSession> sessions = [];
        harness.Pooler.Host.ForEachSession(sessions.Add);

        // The text is too long for the cache, so each analysis has details of its own.
        client.Send(output => FrontendMessages.WriteParse(output, "", $"set a.b = '{new string('x', 2000)}'", []));
        var first = GetDetails();
        client.Peer.Write([(byte)FrontendCode.Bind, 0, 0, 1, 0, 0, 0]);

        Assert.NotNull(first);
        Assert.Same(first, GetDetails());
        sessions.ForEach(session => session.InvalidateRequest());
        Assert.NotSame(first, GetDetails());

        SqlDetails? GetDetails()
        {
            harness.Transport.Run();
            return sessions.Single(session => session.UserName == "a").PeekRequest().Analysis.Details;
        }
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_text_that_the_relay_has_analyzed_is_not_analyzed_for_its_plan(bool isQuery)
    {
        await using var harness = await PoolerHarness.StartAsync();
        var client = harness.Connect("a", "app");
        harness.Connect().Query("PAUSE app");
        List<ClientSession> sessions = [];
        harness.Pooler.Host.ForEachSession(sessions.Add);
        var text = $"set a.b = '{new string('x', 2000)}'";
        client.Send(output =>
        {
            if (isQuery)
                FrontendMessages.WriteQuery(output, text);
            else
                FrontendMessages.WriteParse(output, "", text, []);
        });
        harness.Transport.Run();
        var session = sessions.Single(session => session.UserName == "a");
        var request = session.PeekRequest();
        var (type, length, analysis) = (
            request.FirstMessageType,
            request.FirstBody.Length,
            session.Analyze(request.Sql)
        );

        session.InvalidateRequest();
        session.AdoptAnalysis(type, length, analysis);

        Assert.NotNull(analysis.Details);
        Assert.Same(analysis.Details, session.PeekRequest().Analysis.Details);
    }
}
