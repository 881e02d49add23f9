using Dcp.Wire;

namespace Dcp.Tests.Wire.Messages;

public sealed class BackendMessageTests
{
    [Fact]
    public void Authentication_requests_have_their_wire_format()
    {
        Assert.Equal("R\0\0\0\u0008\0\0\0\0"u8, WireBytes.From(BackendMessages.WriteAuthenticationOk));
        Assert.Equal(
            "R\0\0\0\u0008\0\0\0\u0003"u8,
            WireBytes.From(BackendMessages.WriteAuthenticationCleartextPassword)
        );
        Assert.Equal(
            "R\0\0\0\u000c\0\0\0\u0005abcd"u8,
            WireBytes.From(output => BackendMessages.WriteAuthenticationMd5Password(output, "abcd"u8))
        );
        var saslBody = WireBytes.Body(BackendCode.Authentication, output =>
            BackendMessages.WriteAuthenticationSasl(output, "SCRAM-SHA-256-PLUS", "SCRAM-SHA-256")
        );
        Assert.Equal("\0\0\0\u000aSCRAM-SHA-256-PLUS\0SCRAM-SHA-256\0\0"u8, saslBody);
        Assert.True(AuthenticationMessage.TryParse(saslBody, out var message));
        Assert.Equal(AuthenticationKind.Sasl, message.Kind);
        Assert.Equal(["SCRAM-SHA-256-PLUS", "SCRAM-SHA-256"], message.GetMechanisms());
    }

    [Fact]
    public void Sasl_continue_and_final_carry_the_mechanism_s_message()
    {
        var continueBody = WireBytes.Body(BackendCode.Authentication, output =>
            BackendMessages.WriteAuthenticationSaslContinue(output, "r=x"u8)
        );
        Assert.True(AuthenticationMessage.TryParse(continueBody, out var message));
        Assert.Equal(AuthenticationKind.SaslContinue, message.Kind);
        Assert.Equal("r=x"u8, message.Data);
        var finalBody = WireBytes.Body(BackendCode.Authentication, output =>
            BackendMessages.WriteAuthenticationSaslFinal(output, "v=y"u8)
        );
        Assert.True(AuthenticationMessage.TryParse(finalBody, out message));
        Assert.Equal(AuthenticationKind.SaslFinal, message.Kind);
        Assert.Equal("v=y"u8, message.Data);
        Assert.Empty(message.GetMechanisms());
    }

    [Theory]
    [InlineData("\0\0\0")]
    [InlineData("\0\0\0\0x")]
    [InlineData("\0\0\0\u0005abc")]
    [InlineData("\0\0\0\u0005abcde")]
    [InlineData("\0\0\0\u000aSCRAM-SHA-256\0")]
    [InlineData("\0\0\0\u000aSCRAM-SHA-256")]
    [InlineData("\0\0\0\u000aSCRAM-SHA-256\0\0x")]
    public void Malformed_authentication_is_rejected(string body) =>
        Assert.False(AuthenticationMessage.TryParse(System.Text.Encoding.UTF8.GetBytes(body), out _));

    [Fact]
    public void ParameterStatus_round_trips()
    {
        var body = WireBytes.Body(BackendCode.ParameterStatus, output =>
            BackendMessages.WriteParameterStatus(output, "TimeZone", "UTC")
        );
        Assert.Equal("TimeZone\0UTC\0"u8, body);
        Assert.Equal(
            body,
            WireBytes.Body(BackendCode.ParameterStatus, output =>
                BackendMessages.WriteParameterStatus(output, "TimeZone"u8, "UTC"u8)
            )
        );
        Assert.True(ParameterStatusMessage.TryParse(body, out var message));
        Assert.Equal("TimeZone"u8, message.Name);
        Assert.Equal("UTC"u8, message.Value);
    }

    [Theory]
    [InlineData(4)]
    [InlineData(256)]
    public void BackendKeyData_round_trips(int length)
    {
        byte[] key = [.. Enumerable.Range(0, length).Select(i => (byte)i)];
        var body = WireBytes.Body(BackendCode.BackendKeyData, output =>
            BackendMessages.WriteBackendKeyData(output, 258, key)
        );
        Assert.True(BackendKeyDataMessage.TryParse(body, out var message));
        Assert.Equal(258, message.ProcessId);
        Assert.Equal(key, message.Key.ToArray());
        Assert.False(BackendKeyDataMessage.TryParse(body.AsSpan(0, 7), out _));
        Assert.False(BackendKeyDataMessage.TryParse(new byte[261], out _));
    }

    [Theory]
    [InlineData(TransactionStatus.Idle, 'I')]
    [InlineData(TransactionStatus.InTransaction, 'T')]
    [InlineData(TransactionStatus.Failed, 'E')]
    public void ReadyForQuery_round_trips(TransactionStatus status, char letter)
    {
        var bytes = WireBytes.From(output => BackendMessages.WriteReadyForQuery(output, status));
        Assert.Equal([(byte)'Z', 0, 0, 0, 5, (byte)letter], bytes);
        Assert.True(ReadyForQueryMessage.TryParse(bytes.AsSpan(5), out var message));
        Assert.Equal(status, message.Status);
        Assert.False(ReadyForQueryMessage.TryParse("X"u8, out _));
        Assert.False(ReadyForQueryMessage.TryParse("II"u8, out _));
    }

    [Fact]
    public void Parse_complete_has_no_body() =>
        Assert.Equal("1\0\0\0\u0004"u8, WireBytes.From(BackendMessages.WriteParseComplete));

    [Fact]
    public void RowDescription_round_trips()
    {
        FieldDescription[] fields = [FieldDescription.Text("name"), new("n", 20, 8, -1, 1, 16384, 2)];
        var body = WireBytes.Body(BackendCode.RowDescription, output =>
            BackendMessages.WriteRowDescription(output, fields)
        );
        byte[] firstFieldBytes =
        [
            0,
            2,
            .. "name\0"u8,
            0,
            0,
            0,
            0,
            0,
            0,
            0,
            0,
            0,
            25,
            255,
            255,
            255,
            255,
            255,
            255,
            0,
            0,
        ];
        Assert.Equal(
            [.. firstFieldBytes, .. "n\0"u8, 0, 0, 0x40, 0, 0, 2, 0, 0, 0, 20, 0, 8, 255, 255, 255, 255, 0, 1],
            body
        );
        Assert.True(RowDescriptionMessage.TryParse(body, out var message));
        List<FieldDescription> parsedFields = [];
        foreach (var field in message)
            parsedFields.Add(field);
        Assert.Equal(fields, parsedFields);
        Assert.Equal(2, message.Count);
    }

    [Fact]
    public void DataRow_round_trips()
    {
        var body = WireBytes.Body(BackendCode.DataRow, output =>
            BackendMessages.WriteDataRow(output, "a", null, "", "ü")
        );
        Assert.Equal([0, 4, 0, 0, 0, 1, (byte)'a', 255, 255, 255, 255, 0, 0, 0, 0, 0, 0, 0, 2, 0xC3, 0xBC], body);
        Assert.True(DataRowMessage.TryParse(body, out var message));
        Assert.Equal(["a", null, "", "ü"], WireBytes.Texts(message.Values));
        byte[]?[] values = ["a"u8.ToArray(), null, [], "ü"u8.ToArray()];
        Assert.Equal(body, WireBytes.Body(BackendCode.DataRow, output => BackendMessages.WriteDataRow(output, values)));
        Assert.False(DataRowMessage.TryParse([0, 1, 255, 255, 255, 254], out _));
        Assert.False(DataRowMessage.TryParse([0, 1, 127, 255, 255, 255], out _));
    }

    [Fact]
    public void CommandComplete_round_trips()
    {
        var body = WireBytes.Body(BackendCode.CommandComplete, output =>
            BackendMessages.WriteCommandComplete(output, "INSERT 0 1")
        );
        Assert.Equal(
            body,
            WireBytes.Body(BackendCode.CommandComplete, output =>
                BackendMessages.WriteCommandComplete(output, "INSERT 0 1"u8)
            )
        );
        Assert.True(CommandCompleteMessage.TryParse(body, out var message));
        Assert.Equal("INSERT 0 1"u8, message.Tag);
    }

    [Fact]
    public void NotificationResponse_round_trips()
    {
        var body = WireBytes.Body(BackendCode.NotificationResponse, output =>
            ServerMessages.WriteNotificationResponse(output, 7, "jobs", "42")
        );
        Assert.Equal([0, 0, 0, 7, .. "jobs\0"u8, .. "42\0"u8], body);
        Assert.True(NotificationMessage.TryParse(body, out var message));
        Assert.Equal(7, message.ProcessId);
        Assert.Equal("jobs"u8, message.Channel);
        Assert.Equal("42"u8, message.Payload);
    }

    [Fact]
    public void NegotiateProtocolVersion_round_trips()
    {
        var body = WireBytes.Body(BackendCode.NegotiateProtocolVersion, output =>
            BackendMessages.WriteNegotiateProtocolVersion(output, StartupCode.Protocol30, "_pq_.x", "_pq_.y")
        );
        Assert.Equal([0, 3, 0, 0, 0, 0, 0, 2, .. "_pq_.x\0_pq_.y\0"u8], body);
        Assert.True(NegotiateProtocolVersionMessage.TryParse(body, out var message));
        Assert.Equal(StartupCode.Protocol30, message!.Version);
        Assert.Equal(["_pq_.x", "_pq_.y"], message.UnknownOptions);
        Assert.True(NegotiateProtocolVersionMessage.TryParse([0, 0, 0, 2, 0, 0, 0, 0], out message));
        Assert.Equal(StartupCode.Protocol32, message!.Version);
        Assert.False(NegotiateProtocolVersionMessage.TryParse([0, 3, 0, 0, 0x7F, 255, 255, 255], out _));
        Assert.False(NegotiateProtocolVersionMessage.TryParse([0, 3, 0, 0, 255, 255, 255, 255], out _));
    }
}
