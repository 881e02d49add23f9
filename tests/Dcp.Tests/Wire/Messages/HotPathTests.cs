using System.Buffers;
using Dcp.Wire;

namespace Dcp.Tests.Wire.Messages;

public sealed class HotPathTests
{
    [Fact]
    public void Parsing_and_writing_what_a_relay_needs_allocates_nothing()
    {
        var parseBody = WireBytes.From(writer => FrontendMessages.WriteParse(writer, "s", "SELECT $1", 23))[5..];
        var bindBody = WireBytes.From(writer =>
            FrontendMessages.WriteBind(
                writer,
                "",
                "s",
                [1],
                [
                    [0, 0, 0, 1],
                ],
                [1]
            )
        )[5..];
        ArrayBufferWriter<byte> output = new(4096);
        using MessageAssembler assembler = new(4096);
        ParseAndWriteMessages(output, assembler, parseBody, bindBody);
        var allocatedBefore = GC.GetAllocatedBytesForCurrentThread();
        for (var i = 0; i < 100; i++)
            ParseAndWriteMessages(output, assembler, parseBody, bindBody);
        Assert.Equal(0, GC.GetAllocatedBytesForCurrentThread() - allocatedBefore);
    }

    private static void ParseAndWriteMessages(
        ArrayBufferWriter<byte> output,
        MessageAssembler assembler,
        byte[] parseBody,
        byte[] bindBody
    )
    {
        output.ResetWrittenCount();
        assembler.Begin(parseBody.Length);
        assembler.Add(parseBody.AsSpan(0, 5), out _);
        var result = assembler.Add(parseBody.AsSpan(5), out var body);
        if (result != AssembleResult.Message || !ParseMessage.TryParse(body, out var parseMessage))
            throw new InvalidOperationException();
        FrontendMessages.WriteParse(output, "renamed"u8, parseMessage.AfterName);
        if (!BindMessage.TryParse(bindBody, out var bindMessage))
            throw new InvalidOperationException();
        FrontendMessages.WriteBind(output, bindMessage.Portal, "renamed"u8, bindMessage.AfterNames);
        FrontendMessages.WriteDescribe(output, ObjectKind.Statement, "renamed"u8);
        FrontendMessages.WriteExecute(output, default);
        FrontendMessages.WriteSync(output);
        FrontendMessages.WriteQuery(output, "SET x = 'y'"u8);
        BackendMessages.WriteParameterStatus(output, "TimeZone"u8, "UTC"u8);
        BackendMessages.WriteCommandComplete(output, "SELECT 1"u8);
        BackendMessages.WriteReadyForQuery(output, TransactionStatus.Idle);
        assembler.Reset();
    }
}
