using Dcp.Server.Takeover;

namespace Dcp.Tests.Takeover;

public sealed class OldProcessConsoleTests
{
    [Theory]
    [InlineData(1000u, 1000u, true)]
    [InlineData(0u, 1000u, true)]
    [InlineData(1001u, 1000u, false)]
    [InlineData(1001u, 0u, false)]
    [InlineData(null, 0u, false)]
    public void Only_a_process_of_the_same_user_or_of_root_can_be_taken_over(
        uint? peerUid,
        uint ownUid,
        bool isTrusted
    ) => Assert.Equal(isTrusted, OldProcessConsole.IsTrusted(peerUid, ownUid));
}
