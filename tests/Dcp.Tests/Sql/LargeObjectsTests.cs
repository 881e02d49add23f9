using System.Buffers.Binary;
using Dcp.Server.Sql;

namespace Dcp.Tests.Sql;

public sealed class LargeObjectsTests
{
    [Theory]
    [InlineData(952, true)] // lo_open
    [InlineData(954, true)] // loread
    [InlineData(3172, true)] // lo_truncate64
    [InlineData(2078, false)] // set_config
    [InlineData(2880, false)] // pg_advisory_lock
    [InlineData(0, false)]
    [InlineData(-952, false)]
    public void Calls_of_large_object_functions_are_recognised(int functionOid, bool expected)
    {
        var body = new byte[sizeof(int) * 2];
        BinaryPrimitives.WriteInt32BigEndian(body, functionOid);
        Assert.Equal(expected, LargeObjects.IsLargeObjectCall(body));
    }

    [Fact]
    public void A_truncated_message_is_not_a_large_object_call()
    {
        Assert.False(LargeObjects.IsLargeObjectCall([]));
        Assert.False(LargeObjects.IsLargeObjectCall([0, 3, 184]));
    }
}
