using Dcp.Wire;

namespace Dcp.Tests.Wire.Messages;

public sealed class FrontendMessageTests
{
    [Fact]
    public void Query_round_trips()
    {
        Assert.Equal(
            "Q\0\0\0\u000dSELECT 1\0"u8,
            WireBytes.From(output => FrontendMessages.WriteQuery(output, "SELECT 1"))
        );
        var body = WireBytes.Body(FrontendCode.Query, output => FrontendMessages.WriteQuery(output, "SELECT 'ü'"u8));
        Assert.True(QueryMessage.TryParse(body, out var message));
        Assert.Equal("SELECT 'ü'"u8, message.Sql);
    }

    [Fact]
    public void Parse_round_trips()
    {
        var body = WireBytes.Body(FrontendCode.Parse, output =>
            FrontendMessages.WriteParse(output, "s1", "SELECT $1", 23, 0)
        );
        Assert.Equal("s1\0SELECT $1\0\0\u0002\0\0\0\u0017\0\0\0\0"u8, body);
        Assert.True(ParseMessage.TryParse(body, out var message));
        Assert.Equal("s1"u8, message.Statement);
        Assert.Equal("SELECT $1"u8, message.Sql);
        Assert.Equal((2, 23, 0), (message.ParameterTypes.Count, message.ParameterTypes[0], message.ParameterTypes[1]));
        var afterName = message.AfterName.ToArray();
        var renamed = WireBytes.Body(FrontendCode.Parse, output =>
            FrontendMessages.WriteParse(output, "other"u8, afterName)
        );
        Assert.Equal("other\0SELECT $1\0\0\u0002\0\0\0\u0017\0\0\0\0"u8, renamed);
    }

    [Fact]
    public void Bind_round_trips()
    {
        var body = WireBytes.Body(FrontendCode.Bind, output => FrontendMessages.WriteBind(
                output,
                "p",
                "s1",
                [1, 0],
                [
                    [65, 66],
                    null,
                ],
                [1]
            ));
        Assert.Equal(
            [.. "p\0s1\0"u8, 0, 2, 0, 1, 0, 0, 0, 2, 0, 0, 0, 2, 65, 66, 255, 255, 255, 255, 0, 1, 0, 1],
            body
        );
        Assert.True(BindMessage.TryParse(body, out var message));
        Assert.Equal("p"u8, message.Portal);
        Assert.Equal("s1"u8, message.Statement);
        Assert.Equal([1, 0], WireBytes.Formats(message.ParameterFormats));
        Assert.Equal(2, message.Parameters.Count);
        Assert.Equal(["AB", null], WireBytes.Texts(message.Parameters));
        Assert.Equal([1], WireBytes.Formats(message.ResultFormats));
        var afterNames = message.AfterNames.ToArray();
        var renamed = WireBytes.Body(FrontendCode.Bind, output =>
            FrontendMessages.WriteBind(output, "p"u8, "s1"u8, afterNames)
        );
        Assert.Equal(body, renamed);
    }

    [Fact]
    public void Bind_with_65535_parameters_is_parsed()
    {
        var values = new byte[]?[65_535];
        var body = WireBytes.Body(FrontendCode.Bind, output =>
            FrontendMessages.WriteBind(output, "", "", [], values, [])
        );
        Assert.True(BindMessage.TryParse(body, out var message));
        Assert.Equal(65_535, message.Parameters.Count);
    }

    [Fact]
    public void Bind_with_formats_that_do_not_fit_its_parameters_is_rejected()
    {
        var body = WireBytes.Body(FrontendCode.Bind, output =>
            FrontendMessages.WriteBind(output, "", "", [1, 1], [null], [])
        );
        Assert.False(BindMessage.TryParse(body, out _));
    }

    [Theory]
    [InlineData(ObjectKind.Statement, "S")]
    [InlineData(ObjectKind.Portal, "P")]
    public void Describe_and_Close_round_trip(ObjectKind kind, string letter)
    {
        var describe = WireBytes.Body(FrontendCode.Describe, output =>
            FrontendMessages.WriteDescribe(output, kind, "x"u8)
        );
        var close = WireBytes.Body(FrontendCode.Close, output => FrontendMessages.WriteClose(output, kind, "x"u8));
        Assert.Equal(letter + "x\0", WireBytes.Text(describe));
        Assert.Equal(describe, close);
        Assert.True(NamedMessage.TryParse(describe, out var message));
        Assert.Equal(kind, message.Kind);
        Assert.Equal("x"u8, message.Name);
        Assert.False(NamedMessage.TryParse("Xx\0"u8, out _));
    }

    [Fact]
    public void Execute_round_trips()
    {
        var body = WireBytes.Body(FrontendCode.Execute, output => FrontendMessages.WriteExecute(output, "p"u8, 258));
        Assert.Equal("p\0\0\0\u0001\u0002"u8, body);
        Assert.True(ExecuteMessage.TryParse(body, out var message));
        Assert.Equal("p"u8, message.Portal);
        Assert.Equal(258, message.MaxRows);
    }

    [Fact]
    public void Messages_without_a_body_are_only_a_header()
    {
        Assert.Equal("S\0\0\0\u0004"u8, WireBytes.From(FrontendMessages.WriteSync));
        Assert.Equal("H\0\0\0\u0004"u8, WireBytes.From(FrontendMessages.WriteFlush));
        Assert.Equal("X\0\0\0\u0004"u8, WireBytes.From(FrontendMessages.WriteTerminate));
        Assert.Equal("c\0\0\0\u0004"u8, WireBytes.From(FrontendMessages.WriteCopyDone));
    }

    [Fact]
    public void FunctionCall_has_its_wire_format()
    {
        var body = WireBytes.Body(FrontendCode.FunctionCall, output => FrontendMessages.WriteFunctionCall(
                output,
                954,
                [1],
                [
                    [65],
                    null,
                ],
                1
            ));
        Assert.Equal([0, 0, 3, 0xBA, 0, 1, 0, 1, 0, 2, 0, 0, 0, 1, 65, 255, 255, 255, 255, 0, 1], body);
    }

    [Fact]
    public void CopyData_and_CopyFail_have_their_wire_format()
    {
        var data = WireBytes.Body(FrontendCode.CopyData, output => FrontendMessages.WriteCopyData(output, "1\t2\n"u8));
        Assert.Equal("1\t2\n"u8, data);
        var failBody = WireBytes.Body(FrontendCode.CopyFail, output =>
            FrontendMessages.WriteCopyFail(output, "gave up")
        );
        Assert.Equal("gave up\0"u8, failBody);
    }

    [Fact]
    public void PasswordMessage_round_trips()
    {
        var body = WireBytes.Body(FrontendCode.Password, output => FrontendMessages.WritePassword(output, "geheim"));
        Assert.Equal("geheim\0"u8, body);
        Assert.True(PasswordMessage.TryParse(body, out var message));
        Assert.Equal("geheim"u8, message.Password);
        Assert.False(PasswordMessage.TryParse("a\0b\0"u8, out _));
    }

    [Fact]
    public void SASL_responses_have_their_wire_format()
    {
        var body = WireBytes.Body(FrontendCode.Password, output =>
            FrontendMessages.WriteSaslInitialResponse(output, "SCRAM-SHA-256", "n,,n=,r=x"u8.ToArray())
        );
        Assert.Equal("SCRAM-SHA-256\0\0\0\0\u0009n,,n=,r=x"u8, body);
        Assert.True(SaslInitialResponse.TryParse(body, out var message));
        Assert.Equal("SCRAM-SHA-256"u8, message.Mechanism);
        Assert.Equal("n,,n=,r=x"u8, message.Data.Bytes);
        var bodyWithoutData = WireBytes.Body(FrontendCode.Password, output =>
            FrontendMessages.WriteSaslInitialResponse(output, "X", null)
        );
        Assert.True(SaslInitialResponse.TryParse(bodyWithoutData, out message));
        Assert.True(message.Data.IsNull);
        var responseBody = WireBytes.Body(FrontendCode.Password, output =>
            FrontendMessages.WriteSaslResponse(output, "c=biws"u8)
        );
        Assert.Equal("c=biws"u8, responseBody);
    }

    [Fact]
    public void A_zero_byte_in_a_string_is_rejected_and_nothing_is_written() =>
        Assert.Empty(
            WireBytes.From(output =>
                Assert.Throws<ArgumentException>(() => FrontendMessages.WriteQuery(output, "SELECT 1\0; DROP"))
            )
        );
}
