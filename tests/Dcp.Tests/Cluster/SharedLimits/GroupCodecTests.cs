using CsCheck;
using Dcp.Server.Cluster.Protocol;

namespace Dcp.Tests.Cluster.SharedLimits;

public sealed class GroupCodecTests
{
    private static readonly GroupMessage[] s_messages =
    [
        new Hello("dcp 1.2", -5),
        new NodeCancelResponse(3, NodeCancelResult.Failed),
        new NodeCommandRequest(4, "PAUSE \"a\"\"b\""),
        new NodeCommandResponse(5, true, "PAUSE"),
        new BudgetDemand("database app", new BudgetLimits(10, 2), 7),
        new BudgetRelease(1, "pool app/alice", 3),
        new BudgetRelease(1, $"pool {new string('ü', 255)}/{new string('語', 255)}", 3),
        new BudgetRequest(1, 2, "pool app/alice", 3),
        new BudgetReserved(2, 1, 2, 3),
        new NodeOff(long.MinValue, 3),
        new Goodbye(),
    ];

    /// <summary>
    /// Messages as version 0.1.0 encodes them. Nodes of both versions are in one group during an upgrade.
    /// </summary>
    private static readonly (string Hex, GroupMessage Message)[] s_releasedEncodings =
    [
        ("dc010100000005302e312e300000000000000007", new Hello("0.1.0", 7)),
        ("dc01040000000000000004000000055041555345", new NodeCommandRequest(4, "PAUSE")),
        ("dc0105000000000000000501000000055041555345", new NodeCommandResponse(5, true, "PAUSE")),
        ("dc0106", new Goodbye()),
        ("dc0107000000000000000800000003", new NodeOff(8, 3)),
        ("dc011100000001620000000a0000000200000007", new BudgetDemand("b", new BudgetLimits(10, 2), 7)),
        ("dc011200000001000000016200000003", new BudgetRelease(1, "b", 3)),
        ("dc01130000000100000002000000016200000003", new BudgetRequest(1, 2, "b", 3)),
        ("dc011400000002000000010000000200000003", new BudgetReserved(2, 1, 2, 3)),
    ];

    [Fact]
    public void The_encoding_is_compatible_with_released_versions() => Assert.All(s_releasedEncodings, encoding =>
        {
            Assert.Equal(encoding.Message, GroupCodec.Decode(Convert.FromHexString(encoding.Hex), out _));
            Assert.Equal(encoding.Hex, Convert.ToHexStringLower(GroupCodec.Encode(encoding.Message)));
        });

    [Fact]
    public void Usable_primaries_keep_their_encoding()
    {
        const string hex = "dc0108000000020000000000000001ffffffffffffffff";

        Assert.Equal(hex, Convert.ToHexStringLower(GroupCodec.Encode(new UsablePrimaries([1, -1]))));
        Assert.Equal(
            [1, -1],
            Assert.IsType<UsablePrimaries>(GroupCodec.Decode(Convert.FromHexString(hex), out _)).Keys
        );
    }

    [Fact]
    public void Messages_survive_encoding_and_decoding() => Assert.All(s_messages, message =>
        {
            Assert.Equal(message, GroupCodec.Decode(GroupCodec.Encode(message), out var problem));
            Assert.Equal("", problem);
        });

    [Fact]
    public void Lists_are_read_as_they_were_written()
    {
        BudgetSync sync = new(
            1,
            2,
            0,
            true,
            false,
            [new(true, false), new(false, true)],
            [new("b", new BudgetLimits(9, 2), 4, [1, 2])]
        );
        var decodedSync = Assert.IsType<BudgetSync>(GroupCodec.Decode(GroupCodec.Encode(sync), out _));

        Assert.Equal(sync.Nodes, decodedSync.Nodes);
        Assert.Equal(sync.Lines[0].HeldByNode, decodedSync.Lines[0].HeldByNode);
        Assert.Equal(sync.Lines[0].Limits, decodedSync.Lines[0].Limits);
        var cancelRequest = Assert.IsType<NodeCancelRequest>(
            GroupCodec.Decode(GroupCodec.Encode(new NodeCancelRequest(7, 8, [1, 2])), out _)
        );
        Assert.Equal((7L, 8, (byte)2), (cancelRequest.Id, cancelRequest.ProcessId, cancelRequest.Secret[1]));
    }

    [Fact]
    public void Another_version_is_reported_and_not_decoded()
    {
        var bytes = GroupCodec.Encode(new Goodbye());
        bytes[1] = 9;

        Assert.Null(GroupCodec.Decode(bytes, out var problem));
        Assert.Contains("version 9", problem, StringComparison.Ordinal);
    }

    [Fact]
    public void Any_bytes_are_decoded_or_rejected() =>
        Gen
            .Byte.Array[0, 200]
            .Seeded()
            .Sample(bytes =>
            {
                byte[] encoded = [0xDC, 1, .. bytes];
                return GroupCodec.Decode(encoded, out var problem) is null == problem.Length > 0;
            });

    [Fact]
    public void Truncated_messages_are_rejected() =>
        Gen.Int[0, 30]
            .Seeded()
            .Sample(length =>
            {
                var bytes = GroupCodec.Encode(new BudgetRequest(1, 2, "pool app/alice", 3));
                return GroupCodec.Decode(bytes.AsSpan(0, length), out _) is null;
            });
}
