using System.Security.Cryptography;

namespace Dcp.Server.Web;

/// <summary>
/// Tells this process from its successor, and from other nodes behind the same address. Each numbers its clients from
/// one, so a client's ID needs this key to stay unambiguous while an operator confirms an action.
/// </summary>
internal static class ProcessKey
{
    internal static string Value { get; } = RandomNumberGenerator.GetHexString(16, lowercase: true);
}
