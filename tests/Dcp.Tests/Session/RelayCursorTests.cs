using Dcp.Server.Session;

namespace Dcp.Tests.Session;

public sealed class RelayCursorTests
{
    [Theory]
    [InlineData("")]
    [InlineData("44000000")]
    [InlineData("440000000600")]
    [InlineData("4400000003")]
    [InlineData("44FFFFFFFF")]
    [InlineData("447FFFFFFF")]
    [InlineData("45000000044400000004")]
    public void Only_whole_rows_pass_by_their_lengths(string rest)
    {
        const string twoRows = "44000000060000" + "4400000004";
        RelayCursor cursor = new(Convert.FromHexString(twoRows + rest), output: null);

        cursor.ForwardMessages((byte)'D');

        Assert.Equal(rest, Convert.ToHexString(cursor.Remaining));
    }
}
