using System.Buffers;
using Dcp.Wire;
using Dcp.Wire.Authentication;

namespace Dcp.Tests.Wire.Authentication;

/// <summary>Plays the login of our server side against the login of our client side, message by message.</summary>
internal static class LoginHarness
{
    public static readonly FrontendLoginOptions Options = new() { Iterations = 10 };

    public static (LoginStep Client, LoginStep Server) Run(FrontendLogin server, BackendLogin client)
    {
        ArrayBufferWriter<byte> toClient = new();
        var serverStep = server.Begin(toClient);
        var clientStep = LoginStep.Continue;
        // A login needs only a few rounds; the limit stops an endless one.
        for (var round = 0; round < 5 && clientStep == LoginStep.Continue; round++)
        {
            if (serverStep == LoginStep.Done)
                WriteLoginResponse(toClient);
            if (serverStep == LoginStep.Failed)
                BackendMessages.WriteErrorResponse(
                    toClient,
                    ErrorFields.Fatal(server.Failure!.SqlState, server.Failure.Message)
                );
            ArrayBufferWriter<byte> toServer = new();
            foreach (var (type, body) in SplitMessages(toClient))
            {
                if (clientStep == LoginStep.Continue)
                    clientStep = client.Receive(type, body, toServer);
            }
            toClient = new();
            foreach (var (type, body) in SplitMessages(toServer))
                serverStep = server.Receive(type, body, toClient);
        }
        return (clientStep, serverStep);
    }

    public static List<(byte Type, byte[] Body)> SplitMessages(ArrayBufferWriter<byte> output)
    {
        List<(byte Type, byte[] Body)> messages = [];
        MessageScanner scanner = new(MessageScanner.MaxMessageLength);
        var rest = output.WrittenSpan;
        while (scanner.TryReadComplete(rest, out var messageLength))
        {
            messages.Add((scanner.Type, rest[5..messageLength].ToArray()));
            rest = rest[messageLength..];
        }
        Assert.True(rest.IsEmpty);
        return messages;
    }

    private static void WriteLoginResponse(ArrayBufferWriter<byte> output)
    {
        BackendMessages.WriteAuthenticationOk(output);
        BackendMessages.WriteParameterStatus(output, "TimeZone", "UTC");
        BackendMessages.WriteNoticeResponse(
            output,
            ErrorFields.Create("NOTICE", SqlState.SuccessfulCompletion, "hello")
        );
        BackendMessages.WriteBackendKeyData(output, 7, "1234"u8);
        BackendMessages.WriteReadyForQuery(output, TransactionStatus.Idle);
    }
}
