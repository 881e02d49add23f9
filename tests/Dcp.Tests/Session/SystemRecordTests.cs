using Dcp.Server.Hosting;
using Dcp.Server.Session;

namespace Dcp.Tests.Session;

public sealed class SystemRecordTests
{
    [Fact]
    public void The_buffer_grows_to_fit_a_record()
    {
        const int ERange = 34;
        const int RequiredBytes = 300_000;
        var isFound = false;

        Assert.True(
            SystemRecord.TryFind(
                (record, _, length, out found) =>
                {
                    found = length < RequiredBytes ? 0 : record;
                    return found == 0 ? ERange : 0;
                },
                _ => isFound = true
            )
        );
        Assert.True(isFound);
    }

    [Fact]
    public void The_root_user_and_group_are_found_and_unknown_ones_are_not()
    {
        Assert.Equal("root", SystemUsers.GetName(0));
        Assert.Null(SystemUsers.GetName(4_000_000_001));
        Assert.Equal((0u, 0u), SystemAccount.Find("root"));
        Assert.Equal(0u, SystemAccount.GetGroupId("root"));
        Assert.Throws<IOException>(() => SystemAccount.GetGroupId("no such group"));
    }
}
