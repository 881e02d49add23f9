namespace Dcp.Server.Config.Schema;

/// <summary>A time, or <c>auto</c> (null) to let dcp choose it.</summary>
internal sealed class AutoDurationKind(DurationKind durationKind) : ValueKind<TimeSpan?>
{
    public override string AllowedValues => $"auto or {durationKind.AllowedValues}";

    public override bool TryParse(string text, out TimeSpan? value)
    {
        value = durationKind.TryParse(text, out var parsed) ? parsed : null;
        return value is not null || text.Equals("auto", StringComparison.OrdinalIgnoreCase);
    }

    public override string Format(TimeSpan? value) => value is { } duration ? durationKind.Format(duration) : "auto";
}
