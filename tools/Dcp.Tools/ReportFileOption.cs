using System.CommandLine;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;

namespace Dcp.Tools;

/// <summary><c>--json FILE</c>: also writes a report to a file.</summary>
internal sealed class ReportFileOption : Option<FileInfo?>
{
    internal ReportFileOption(string name = "--json", string description = "Also write the results to this file.")
        : base(name)
    {
        Description = description;
        HelpName = "FILE";
        Validators.Add(result =>
        {
            if (
                result.Tokens is [{ Value.Length: > 0 } file]
                && new FileInfo(file.Value).Directory is { Exists: false } directory
            )
                result.AddError($"{Name}: directory {directory.FullName} does not exist");
        });
    }

    /// <summary>Writes the report if the option was given.</summary>
    internal async Task WriteAsync<T>(ParseResult parsed, T report, JsonTypeInfo<T> typeInfo)
    {
        if (parsed.GetValue(this) is { } file)
            await File.WriteAllTextAsync(
                file.FullName,
                JsonSerializer.Serialize(report, typeInfo),
                CancellationToken.None
            );
    }
}
