using Dcp.Wire;

namespace Dcp.Tests.Wire.Messages;

/// <summary>
/// All message parsers. Each also reads the fields of its result, so that random bytes exercise those too.
/// </summary>
internal static class Parsers
{
    public delegate bool Parser(ReadOnlySpan<byte> body);

    public static readonly Parser[] All =
    [
        body => QueryMessage.TryParse(body, out var m) && ReadAll(m.Sql),
        body =>
            ParseMessage.TryParse(body, out var m)
            && ReadAll(m.Statement)
            && ReadAll(m.Sql)
            && ReadAll(m.AfterName)
            && ReadAll(m.ParameterTypes),
        body =>
            BindMessage.TryParse(body, out var m)
            && ReadAll(m.Portal)
            && ReadAll(m.AfterNames)
            && ReadAll(m.ParameterFormats)
            && ReadAll(m.ResultFormats)
            && ReadAll(m.Parameters),
        body => NamedMessage.TryParse(body, out var m) && ReadAll(m.Name),
        body => ExecuteMessage.TryParse(body, out var m) && ReadAll(m.Portal),
        body => PasswordMessage.TryParse(body, out var m) && ReadAll(m.Password),
        body => SaslInitialResponse.TryParse(body, out var m) && ReadAll(m.Mechanism) && ReadAll(m.Data.Bytes),
        body => StartupPacket.Parse(body, out var m) == StartupError.None && m!.Parameters.Count >= 0,
        body => AuthenticationMessage.TryParse(body, out var m) && ReadAll(m.Data) && m.GetMechanisms().Count >= 0,
        body => BackendKeyDataMessage.TryParse(body, out var m) && ReadAll(m.Key),
        body => ParameterStatusMessage.TryParse(body, out var m) && ReadAll(m.Name) && ReadAll(m.Value),
        body => ReadyForQueryMessage.TryParse(body, out _),
        body => CommandCompleteMessage.TryParse(body, out var m) && ReadAll(m.Tag),
        body => DataRowMessage.TryParse(body, out var m) && ReadAll(m.Values),
        body => RowDescriptionMessage.TryParse(body, out var m) && ReadAll(m),
        body => NotificationMessage.TryParse(body, out var m) && ReadAll(m.Channel) && ReadAll(m.Payload),
        body => NegotiateProtocolVersionMessage.TryParse(body, out var m) && m!.UnknownOptions.Count >= 0,
        body => ErrorFields.TryParse(body, out var m) && m!.ToString().Length > 0,
    ];

    private static bool ReadAll(ReadOnlySpan<byte> bytes)
    {
        foreach (var value in bytes)
            _ = value;
        return true;
    }

    private static bool ReadAll(OidList list)
    {
        for (var i = 0; i < list.Count; i++)
            _ = list[i];
        return true;
    }

    private static bool ReadAll(FormatList list)
    {
        for (var i = 0; i < list.Count; i++)
            _ = list[i];
        return true;
    }

    private static bool ReadAll(WireValues values)
    {
        var count = 0;
        foreach (var value in values)
            count += ReadAll(value.Bytes) ? 1 : 0;
        Assert.Equal(values.Count, count);
        return true;
    }

    private static bool ReadAll(RowDescriptionMessage description)
    {
        var count = 0;
        foreach (var field in description)
            count += field.Name is null ? 0 : 1;
        Assert.Equal(description.Count, count);
        return true;
    }
}
