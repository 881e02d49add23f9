namespace Dcp.Server.Config.Schema;

/// <summary>A setting with its kind of value and the property of <see cref="PoolerSettings"/> that holds it.</summary>
internal class TypedSetting<T>(
    string line,
    ValueKind<T> kind,
    Func<PoolerSettings, T> get,
    Func<PoolerSettings, T, PoolerSettings> set,
    string description
) : Setting(line, description)
{
    public override string Allowed => kind.Allowed;

    public override PoolerSettings? Apply(PoolerSettings model, string text) =>
        kind.TryParse(text, out var value) ? set(model, value) : null;

    public override string? Format(PoolerSettings settings) => kind.Format(get(settings));

    public override bool HasSameValue(PoolerSettings left, PoolerSettings right) =>
        EqualityComparer<T>.Default.Equals(get(left), get(right));

    public override PoolerSettings Copy(PoolerSettings from, PoolerSettings to) => set(to, get(from));

    internal override EntryOverrides? Apply(EntryOverrides overrides, string text)
    {
        if (
            text == "-1"
            || (ZeroIsUnset && ValueKinds.Seconds.TryParse(text, out var number) && number == TimeSpan.Zero)
        )
            return overrides.Without(EntryName);
        return kind.TryParse(text, out var value) ? overrides.With(EntryName, settings => set(settings, value)) : null;
    }
}

/// <summary>A number; 0 is usually unlimited.</summary>
internal sealed class CountSetting(
    string line,
    Func<PoolerSettings, int> get,
    Func<PoolerSettings, int, PoolerSettings> set,
    string description
) : TypedSetting<int>(line, ValueKinds.Count, get, set, description);

/// <summary>A time, in seconds if it has no unit.</summary>
internal sealed class TimeSetting(
    string line,
    Func<PoolerSettings, TimeSpan> get,
    Func<PoolerSettings, TimeSpan, PoolerSettings> set,
    string description
) : TypedSetting<TimeSpan>(line, ValueKinds.Seconds, get, set, description);

/// <summary>On or off.</summary>
internal sealed class SwitchSetting(
    string line,
    Func<PoolerSettings, bool> get,
    Func<PoolerSettings, bool, PoolerSettings> set,
    string description
) : TypedSetting<bool>(line, ValueKinds.Boolean, get, set, description);
