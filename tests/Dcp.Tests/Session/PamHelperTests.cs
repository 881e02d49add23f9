using Dcp.Server.Pools;
using Dcp.Server.Session;

namespace Dcp.Tests.Session;

public sealed class PamHelperTests
{
    [Theory]
    [InlineData(64, 2)]
    [InlineData(192, 3)]
    [InlineData(384, 6)]
    [InlineData(1024, 16)]
    [InlineData(65536, 16)]
    public void Only_a_small_heap_limit_lowers_the_number_of_helpers(long megabytes, int expected) =>
        Assert.Equal(expected, PamHelperPool.GetMaxHelpers(megabytes << 20));

    [Fact]
    public void A_reply_counts_only_for_its_own_request()
    {
        PamRequest request = new("jürgen", "two\nlines", "");
        PasswordVerdict verdict = new(VerdictKind.Rejected, "pam: wrong password") { Delay = TimeSpan.FromSeconds(2) };
        using BinaryReader reader = new(new MemoryStream(request.Encode()));

        var received = PamRequest.Read(reader);
        var reply = received.FormatReply(verdict).TrimEnd('\n');

        Assert.Equal(request, received);
        Assert.Equal(verdict, request.ParseReply(reply));
        Assert.Null(new PamRequest("jürgen", "two\nlines", "").ParseReply(reply));
        Assert.Null(request.ParseReply("a module's output"));
    }
}
