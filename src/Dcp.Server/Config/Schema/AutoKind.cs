namespace Dcp.Server.Config.Schema;

/// <summary>A number, or <c>auto</c> to let dcp choose it (<see cref="PoolerSettings.Auto"/>).</summary>
internal sealed class AutoKind(IntegerKind number) : ValueKind<int>
{
    public override string Allowed => $"auto or {number.Allowed}";

    public override bool TryParse(string text, out int value)
    {
        value = PoolerSettings.Auto;
        return text.Equals("auto", StringComparison.OrdinalIgnoreCase) || number.TryParse(text, out value);
    }

    public override string Format(int value) => value == PoolerSettings.Auto ? "auto" : $"{value}";
}
