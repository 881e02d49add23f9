namespace Dcp.Server.Config.Schema;

/// <summary>A number, or <c>auto</c> to let dcp choose it (<see cref="PoolerSettings.Auto"/>).</summary>
internal sealed class AutoIntegerKind(IntegerKind integerKind) : ValueKind<int>
{
    public override string AllowedValues => $"auto or {integerKind.AllowedValues}";

    public override bool TryParse(string text, out int value)
    {
        value = PoolerSettings.Auto;
        return text.Equals("auto", StringComparison.OrdinalIgnoreCase) || integerKind.TryParse(text, out value);
    }

    public override string Format(int value) => value == PoolerSettings.Auto ? "auto" : $"{value}";
}
