namespace Dcp.Server.Config.Schema;

/// <summary>A time, or <c>auto</c> (null) to let dcp choose it.</summary>
internal sealed class AutoDurationKind(DurationKind time) : ValueKind<TimeSpan?>
{
    public override string Allowed => $"auto or {time.Allowed}";

    public override bool TryParse(string text, out TimeSpan? value)
    {
        value = time.TryParse(text, out var parsed) ? parsed : null;
        return value is not null || text.Equals("auto", StringComparison.OrdinalIgnoreCase);
    }

    public override string Format(TimeSpan? value) => value is { } chosen ? time.Format(chosen) : "auto";
}
