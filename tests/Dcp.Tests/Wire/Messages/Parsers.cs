using Dcp.Wire;

namespace Dcp.Tests.Wire.Messages;

/// <summary>
/// Every parser, with everything that can be read off its result, so that random bytes reach all of it.
/// </summary>
internal static class Parsers
{
    public delegate bool Parser(ReadOnlySpan<byte> body);

    public static readonly Parser[] All =
    [
        body => QueryMessage.TryParse(body, out var m) && Touch(m.Sql),
        body =>
            ParseMessage.TryParse(body, out var m)
            && Touch(m.Statement)
            && Touch(m.Sql)
            && Touch(m.AfterName)
            && Touch(m.ParameterTypes),
        body =>
            BindMessage.TryParse(body, out var m)
            && Touch(m.Portal)
            && Touch(m.AfterNames)
            && Touch(m.ParameterFormats)
            && Touch(m.ResultFormats)
            && Touch(m.Parameters),
        body => NamedMessage.TryParse(body, out var m) && Touch(m.Name),
        body => ExecuteMessage.TryParse(body, out var m) && Touch(m.Portal),
        body => PasswordMessage.TryParse(body, out var m) && Touch(m.Password),
        body => SaslInitialResponse.TryParse(body, out var m) && Touch(m.Mechanism) && Touch(m.Data.Bytes),
        body => StartupPacket.Parse(body, out var m) == StartupError.None && m!.Parameters.Count >= 0,
        body => AuthenticationMessage.TryParse(body, out var m) && Touch(m.Data) && m.GetMechanisms().Count >= 0,
        body => BackendKeyDataMessage.TryParse(body, out var m) && Touch(m.Key),
        body => ParameterStatusMessage.TryParse(body, out var m) && Touch(m.Name) && Touch(m.Value),
        body => ReadyForQueryMessage.TryParse(body, out _),
        body => CommandCompleteMessage.TryParse(body, out var m) && Touch(m.Tag),
        body => DataRowMessage.TryParse(body, out var m) && Touch(m.Values),
        body => RowDescriptionMessage.TryParse(body, out var m) && Touch(m),
        body => NotificationMessage.TryParse(body, out var m) && Touch(m.Channel) && Touch(m.Payload),
        body => NegotiateProtocolVersionMessage.TryParse(body, out var m) && m!.UnknownOptions.Count >= 0,
        body => ErrorFields.TryParse(body, out var m) && m!.ToString().Length > 0,
    ];

    private static bool Touch(ReadOnlySpan<byte> bytes)
    {
        foreach (var value in bytes)
            _ = value;
        return true;
    }

    private static bool Touch(OidList list)
    {
        for (var i = 0; i < list.Count; i++)
            _ = list[i];
        return true;
    }

    private static bool Touch(FormatList list)
    {
        for (var i = 0; i < list.Count; i++)
            _ = list[i];
        return true;
    }

    private static bool Touch(WireValues values)
    {
        var count = 0;
        foreach (var value in values)
            count += Touch(value.Bytes) ? 1 : 0;
        Assert.Equal(values.Count, count);
        return true;
    }

    private static bool Touch(RowDescriptionMessage rows)
    {
        var count = 0;
        foreach (var field in rows)
            count += field.Name is null ? 0 : 1;
        Assert.Equal(rows.Count, count);
        return true;
    }
}
