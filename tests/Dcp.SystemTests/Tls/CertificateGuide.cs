using Dcp.SystemTests.Support;
using Dcp.Tests.Conventions;

namespace Dcp.SystemTests.Tls;

/// <summary>The guide to logins by certificate: the tests run its commands and use its files.</summary>
internal static class CertificateGuide
{
    private static readonly string s_text = File.ReadAllText(Path.Combine(DcpBinary.Root, "docs", "tls.md"));

    /// <summary>The first block of that kind that one machine can run.</summary>
    public static string GetBlock(string language) =>
        Sample
            .Parse("tls.md", s_text[s_text.IndexOf("## Certificate authentication", StringComparison.Ordinal)..])
            .First(sample => sample.Language == language && sample.SkipReason is null)
            .Text;

    /// <summary>The settings of a section in the guide's configuration file.</summary>
    public static IEnumerable<(string Name, string Value)> GetSection(string name)
    {
        var block = GetBlock("ini");
        var lines = block[(block.IndexOf($"[{name}]\n", StringComparison.Ordinal) + name.Length + 3)..].Split('\n');
        foreach (var line in lines.TakeWhile(line => !line.StartsWith('[')).Where(line => line.Length > 0))
        {
            var equalsIndex = line.IndexOf('=', StringComparison.Ordinal);
            yield return (line[..equalsIndex].Trim(), line[(equalsIndex + 1)..].Trim());
        }
    }
}
