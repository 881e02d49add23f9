using System.Text;
using Dcp.Workload.Database;

namespace Dcp.Bench;

/// <summary>
/// A program to benchmark. Its command and files may contain placeholders: <c>{port}</c>, <c>{directory}</c> (the
/// scratch directory), <c>{key}</c> and <c>{certificate}</c> (files in it), <c>{dcp}</c> (this executable, in the
/// command only), and the keys of <see cref="Placeholders"/>. A line that begins with <c>?tls</c> applies only with
/// TLS, and one that begins with <c>?plain</c> only without.
/// </summary>
internal sealed record BenchProgram(
    string Name,
    string Version,
    IReadOnlyList<string> Command,
    params IReadOnlyList<(string Name, string Text)> Files
)
{
    private const string TlsPrefix = "?tls ";
    private const string PlainPrefix = "?plain ";

    internal IReadOnlyDictionary<string, string> Placeholders { get; init; } = new Dictionary<string, string>();

    /// <summary>Clients connect with TLS, so the program gets a certificate.</summary>
    internal bool Tls { get; init; }

    /// <summary>Returns the path of an installed pooler or load balancer, or null.</summary>
    internal static string? FindExecutable(string name)
    {
        // Debian installs these programs in /usr/sbin, which is not on most users' PATH.
        var defaultPath = $"/usr/sbin/{name}";
        return PostgresPrograms.FindOnPath(name) ?? (File.Exists(defaultPath) ? defaultPath : null);
    }

    /// <summary>Runs a command and returns the first line of its output.</summary>
    /// <exception cref="DatabaseUnavailableException">The program cannot be started.</exception>
    internal static async Task<string> ReadFirstLineAsync(CancellationToken cancellation, params string[] command)
    {
        var (_, output, error) = await ExternalProgram.RunAsync(new(command[0], command[1..]), cancellation);
        return (output + error).Trim().Split('\n')[0];
    }

    /// <summary>Writes the files to a directory, and returns the command to run there.</summary>
    internal IReadOnlyList<string> WriteFiles(string directory, int port)
    {
        Dictionary<string, string> values = new(Placeholders)
        {
            ["port"] = $"{port}",
            ["directory"] = directory,
            ["key"] = Path.Combine(directory, BenchCertificate.KeyFile),
            ["certificate"] = Path.Combine(directory, BenchCertificate.CertificateFile),
        };
        foreach (var (name, text) in Files)
            File.WriteAllText(Path.Combine(directory, name), ExpandTemplate(text, values, Tls));
        foreach (var (name, text) in Tls ? BenchCertificate.Create() : new Dictionary<string, string>())
            File.WriteAllText(Path.Combine(directory, name), text);
        return
        [
            .. Command.SelectMany(word =>
                word == DcpExecutable.Placeholder
                    ? DcpExecutable.GetCommand(directory)
                    : [ExpandTemplate(word, values, Tls)]
            ),
        ];
    }

    /// <summary>Expands the placeholders and conditional lines of a template.</summary>
    internal static string ExpandTemplate(string text, IReadOnlyDictionary<string, string> values, bool tls)
    {
        var (prefix, skippedPrefix) = tls ? (TlsPrefix, PlainPrefix) : (PlainPrefix, TlsPrefix);
        StringBuilder expanded = new(text.Length);
        foreach (var line in text.Split('\n').Where(line => !line.StartsWith(skippedPrefix, StringComparison.Ordinal)))
            expanded
                .Append(line.StartsWith(prefix, StringComparison.Ordinal) ? line[prefix.Length..] : line)
                .Append('\n');
        foreach (var (placeholder, value) in values)
            expanded.Replace($"{{{placeholder}}}", value);
        return expanded.ToString(0, expanded.Length - 1);
    }
}
