using System.Buffers;
using System.Text;

namespace Dcp.Wire;

/// <summary>
/// The fields of an ErrorResponse or NoticeResponse in their order, including unknown ones. Immutable.
/// </summary>
public sealed class ErrorFields
{
    private readonly ErrorField[] _fields;

    public ErrorFields(params ReadOnlySpan<ErrorField> fields) => _fields = fields.ToArray();

    public ReadOnlySpan<ErrorField> Fields => _fields;

    /// <summary>
    /// The severity, untranslated if the server sends that (PostgreSQL 9.6 and later); empty if there is none.
    /// </summary>
    public string Severity => this[ErrorFieldCode.SeverityNonLocalized] ?? this[ErrorFieldCode.Severity] ?? "";

    public string SqlState => this[ErrorFieldCode.SqlState] ?? "";

    public string Message => this[ErrorFieldCode.Message] ?? "";

    public string? Detail => this[ErrorFieldCode.Detail];

    public string? Hint => this[ErrorFieldCode.Hint];

    /// <summary>The session ends with this error (FATAL or PANIC).</summary>
    public bool IsFatal => Severity is "FATAL" or "PANIC";

    /// <summary>
    /// A statement with this error may succeed later: see <see cref="Wire.SqlState.IsTransient"/>. The loss of its
    /// session counts too.
    /// </summary>
    public bool IsTransient => IsFatal || Wire.SqlState.IsTransient(SqlState);

    /// <inheritdoc cref="Wire.SqlState.IsLoginRefusal"/>
    public bool IsLoginRefusal => Wire.SqlState.IsLoginRefusal(SqlState);

    /// <summary>The first value of a field, or null.</summary>
    public string? this[ErrorFieldCode code]
    {
        get
        {
            foreach (var field in _fields)
            {
                if (field.Code == code)
                    return field.Text;
            }
            return null;
        }
    }

    /// <summary>Creates an error.</summary>
    /// <param name="severity"><c>FATAL</c>, <c>ERROR</c>, <c>WARNING</c>, <c>NOTICE</c> ...</param>
    public static ErrorFields Create(
        string severity,
        string sqlState,
        string message,
        string? detail = null,
        string? hint = null
    )
    {
        List<ErrorField> fields =
        [
            new(ErrorFieldCode.Severity, severity),
            new(ErrorFieldCode.SeverityNonLocalized, severity),
            new(ErrorFieldCode.SqlState, sqlState),
            new(ErrorFieldCode.Message, message),
        ];
        if (detail is not null)
            fields.Add(new(ErrorFieldCode.Detail, detail));
        if (hint is not null)
            fields.Add(new(ErrorFieldCode.Hint, hint));
        return new([.. fields]);
    }

    public static ErrorFields Fatal(string sqlState, string message) => Create("FATAL", sqlState, message);

    public static ErrorFields Error(string sqlState, string message) => Create("ERROR", sqlState, message);

    /// <summary>An error's body has this code. Allocates nothing, because errors may be frequent.</summary>
    public static bool HasSqlState(ReadOnlySpan<byte> body, string sqlState)
    {
        Span<byte> field = [0, (byte)ErrorFieldCode.SqlState, 0, 0, 0, 0, 0, 0];
        Encoding.ASCII.GetBytes(sqlState, field[2..^1]);
        return body.StartsWith(field[1..]) || body.IndexOf(field) >= 0;
    }

    /// <summary>Reads the body of an ErrorResponse or NoticeResponse, and copies its values.</summary>
    public static bool TryParse(ReadOnlySpan<byte> body, out ErrorFields? fields)
    {
        fields = null;
        List<ErrorField> list = [];
        WireReader reader = new(body);
        while (reader.TryReadByte(out var code))
        {
            if (code == 0)
            {
                fields = reader.AtEnd ? new([.. list]) : null;
                break;
            }
            if (!reader.TryReadCString(out var value))
                break;
            list.Add(new((ErrorFieldCode)code, value.ToArray()));
        }
        return fields is not null;
    }

    /// <summary>Severity, SQLSTATE and message in one line, for logs.</summary>
    public override string ToString() => $"{Severity} {SqlState}: {Message}";

    internal void Write(IBufferWriter<byte> output, BackendCode type)
    {
        var size = 1;
        foreach (var field in _fields)
            size += field.Value.Length + 2;
        MessageWriter writer = new(output, type, size);
        foreach (var field in _fields)
        {
            writer.WriteByte((byte)field.Code);
            writer.WriteCString(field.Value.Span);
        }
        writer.WriteByte(0);
        writer.End();
    }
}

/// <summary>
/// One field of an error. The value is stored as bytes, because the server may use another encoding than UTF-8, and
/// forwarded errors must stay unchanged.
/// </summary>
public readonly record struct ErrorField(ErrorFieldCode Code, ReadOnlyMemory<byte> Value)
{
    public ErrorField(ErrorFieldCode code, string text)
        : this(code, Encoding.UTF8.GetBytes(text)) { }

    public string Text => Encoding.UTF8.GetString(Value.Span);
}
