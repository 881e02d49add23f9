using System.Globalization;

namespace Dcp.Workload.Workloads.Script;

/// <summary>A variable's value: a 64-bit integer, a floating-point number, a boolean, text or NULL.</summary>
internal readonly record struct ScriptValue
{
    private readonly string? _text;
    private readonly long _integer;
    private readonly double _double;
    private readonly ScalarKind _kind;

    public ScriptValue(long value) => (_kind, _integer) = (ScalarKind.Integer, value);

    public ScriptValue(double value) => (_kind, _double) = (ScalarKind.Double, value);

    public ScriptValue(bool value) => (_kind, _integer) = (ScalarKind.Boolean, value ? 1 : 0);

    /// <summary>Text from an argument or column. Expressions treat it as a number if it parses as one.</summary>
    public ScriptValue(string? text) => (_kind, _text) = (text is null ? ScalarKind.Null : ScalarKind.Text, text);

    private enum ScalarKind
    {
        Null,
        Integer,
        Double,
        Text,
        Boolean,
    }

    public bool IsNull => _kind == ScalarKind.Null;

    /// <summary>True for a boolean, or for text that parses as one.</summary>
    public bool IsBoolean =>
        _kind == ScalarKind.Boolean || (_kind == ScalarKind.Text && ParseBooleanText() is not null);

    /// <summary>The value as a condition. NULL and 0 are false.</summary>
    public bool IsTrue =>
        !IsNull
        && (IsBoolean ? ToBoolean() : ToNumber() is var number && (number._integer != 0 || number._double != 0));

    public bool IsInteger => _kind == ScalarKind.Integer;

    /// <summary>
    /// The text sent to the database, or null for NULL. As in pgbench, floating-point numbers have 15 digits.
    /// </summary>
    public string? ToSql() =>
        _kind switch
        {
            ScalarKind.Integer => _integer.ToString(CultureInfo.InvariantCulture),
            ScalarKind.Double => _double.ToString("g15", CultureInfo.InvariantCulture),
            ScalarKind.Boolean => _integer != 0 ? "true" : "false",
            _ => _text,
        };

    /// <exception cref="ScriptException">The value is not a number.</exception>
    public ScriptValue ToNumber()
    {
        if (_kind is ScalarKind.Integer or ScalarKind.Double)
            return this;
        if (_kind == ScalarKind.Boolean)
            throw new ScriptException($"{ToSql()} is not a number");
        if (long.TryParse(_text, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out var integer))
            return new ScriptValue(integer);
        return double.TryParse(_text, NumberStyles.Float, CultureInfo.InvariantCulture, out var number)
            ? new ScriptValue(number)
            : throw new ScriptException(_text is null ? "NULL is not a number" : $"'{_text}' is not a number");
    }

    /// <exception cref="ScriptException">The value is not a boolean.</exception>
    public bool ToBoolean() =>
        _kind == ScalarKind.Boolean
            ? _integer != 0
            : ParseBooleanText() ?? throw new ScriptException($"'{ToSql() ?? "NULL"}' is neither true nor false");

    public double ToDouble() => ToNumber() is var number && number.IsInteger ? number._integer : number._double;

    /// <summary>As in pgbench, floating-point numbers are rounded half to even.</summary>
    /// <exception cref="ScriptException">The value is out of range.</exception>
    public long ToInteger()
    {
        var number = ToNumber();
        if (number.IsInteger)
            return number._integer;
        var rounded = Math.Round(number._double, MidpointRounding.ToEven);
        return rounded is >= -9223372036854775808.0 and < 9223372036854775808.0
            ? (long)rounded
            : throw new ScriptException($"{number._double} is out of range for a 64-bit integer");
    }

    /// <summary>Boolean columns arrive as t and f.</summary>
    private bool? ParseBooleanText() =>
        _text?.ToUpperInvariant() switch
        {
            "T" or "TRUE" or "Y" or "YES" or "ON" => true,
            "F" or "FALSE" or "N" or "NO" or "OFF" => false,
            _ => null,
        };
}
