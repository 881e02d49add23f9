using Dcp.Server.Pools;

namespace Dcp.Server.Session;

/// <summary>The state of a client's session at the end of its login, to which RESET returns.</summary>
/// <param name="SuperuserValue">The value of is_superuser for the role that the client asked for; null if it asked for
/// none.</param>
internal sealed record LoginValues(ParameterValues Overrides, ParameterValues Reported, string? SuperuserValue)
{
    internal static LoginValues None { get; } = new(ParameterValues.Empty, ParameterValues.Empty, null);
}
