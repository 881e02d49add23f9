using System.Buffers;
using CsCheck;
using Dcp.Wire;

namespace Dcp.Tests.Wire.Messages;

public sealed class GarbageTests
{
    /// <summary>Valid bodies to start from; their mutations reach deeper into a parser than random bytes.</summary>
    private static readonly byte[][] s_validBodies =
    [
        .. new Action<IBufferWriter<byte>>[]
        {
            output => FrontendMessages.WriteParse(output, "s", "SELECT $1", 1, 2),
            output => FrontendMessages.WriteBind(output, "p", "s", [0, 1], ["a"u8.ToArray(), null], [1]),
            output => FrontendMessages.WriteFunctionCall(output, 1, [1], ["a"u8.ToArray()], 1),
            output => FrontendMessages.WriteSaslInitialResponse(output, "SCRAM-SHA-256", "n,,"u8.ToArray()),
            output => FrontendMessages.WriteDescribe(output, ObjectKind.Portal, "p"u8),
            output =>
                BackendMessages.WriteRowDescription(output, FieldDescription.Text("a"), FieldDescription.Int4("b")),
            output => BackendMessages.WriteDataRow(output, "a", null, "ccc"),
            output => BackendMessages.WriteNegotiateProtocolVersion(output, 196608, "_pq_.a"),
            output => BackendMessages.WriteErrorResponse(output, ErrorFields.Error("XX000", "m")),
            output => ServerMessages.WriteCopyInResponse(output, 0, 0, 1),
            output => BackendMessages.WriteAuthenticationSasl(output, "A", "B"),
            output => BackendMessages.WriteParameterStatus(output, "a", "b"),
            output => FrontendMessages.WriteStartupMessage(output, 196608, [new("user", "a"), new("database", "b")]),
        }.Select(write => WireBytes.From(write)[5..]),
    ];

    private static readonly Gen<byte[]> s_mutatedBodies = Gen.Select(
            Gen.Int[0, s_validBodies.Length - 1],
            Gen.Select(Gen.Int[0, 1000], Gen.Byte).Array[0, 4],
            Gen.Int[0, 1000]
        )
        .Select(
            (bodyIndex, changes, length) =>
            {
                var body = (byte[])s_validBodies[bodyIndex].Clone();
                foreach (var (position, value) in changes)
                    body[position % body.Length] = value;
                return length < 500 ? body[..(length % body.Length)] : body;
            }
        );

    [Fact]
    public void Garbage_and_mutated_bodies_never_throw() =>
        Gen.OneOf(Gen.Byte.Array[0, 60], Gen.Byte[0, 3].Array[0, 60], s_mutatedBodies)
            .Seeded()
            .Sample(
                body =>
                {
                    foreach (var parser in Parsers.All)
                        parser(body);
                },
                iter: 20_000
            );

    [Fact]
    public void Bytes_after_a_messages_body_are_ignored() =>
        Gen.Select(Gen.OneOf(Gen.Byte[0, 3].Array[0, 40], s_mutatedBodies), Gen.Byte.Array[1, 40])
            .Seeded()
            .Sample(
                (body, trailingBytes) =>
                {
                    byte[] paddedBody = [.. body, .. trailingBytes];
                    foreach (var parser in Parsers.All)
                        Assert.Equal(parser(body), parser(paddedBody.AsSpan(0, body.Length)));
                },
                iter: 5_000
            );

    [Fact]
    public void A_truncated_Bind_or_RowDescription_is_never_accepted()
    {
        var bind = WireBytes.From(output =>
            FrontendMessages.WriteBind(output, "p", "s", [0, 1], ["a"u8.ToArray(), null], [1])
        )[5..];
        var rowDescription = WireBytes.From(output =>
            BackendMessages.WriteRowDescription(output, FieldDescription.Text("a"), FieldDescription.Int4("b"))
        )[5..];
        for (var length = 0; length < bind.Length; length++)
            Assert.False(BindMessage.TryParse(bind.AsSpan(0, length), out _));
        for (var length = 0; length < rowDescription.Length; length++)
            Assert.False(RowDescriptionMessage.TryParse(rowDescription.AsSpan(0, length), out _));
    }
}
