namespace Dcp.Wire.Authentication;

/// <summary>The values of libpq's <c>channel_binding</c>.</summary>
public enum ChannelBindingMode
{
    Prefer,
    Disable,
    Require,
}
