using System.Text;

namespace Dcp.Server.Sql;

/// <summary>Replaces control characters, which a name from a client can bring into a terminal or the log.</summary>
internal static class Printable
{
    internal static string Sanitize(string text) => QueryFingerprint.ToText(Encoding.UTF8.GetBytes(text));
}
