using System.Text.RegularExpressions;

namespace Dcp.Tests.Conventions;

/// <summary>
/// Forbidden content of sources. The analyzers check the rest (BannedSymbols.txt, in src/ and tools/).
/// </summary>
public sealed partial class StyleTests
{
    [Fact]
    public void Nothing_blocks_on_a_task() =>
        Repository.AssertNone(Repository.Sources.SelectMany(source => source.Find(BlockingRegex())));

    [Fact]
    public void Nothing_is_async_void() =>
        Repository.AssertNone(Repository.Sources.SelectMany(source => source.Find(AsyncVoidRegex())));

    /// <summary>As process 1, dcp would reap any other child as an orphan, and .NET would abort.</summary>
    [Fact]
    public void Only_ChildProcesses_starts_programs() =>
        Repository.AssertNone(
            Repository
                .Sources.Where(source => source.Path.StartsWith("src/", StringComparison.Ordinal))
                .Where(source => source.Path != "src/Dcp.Net/ChildProcesses.cs")
                .SelectMany(source => source.Find(ProcessStartRegex()))
        );

    [Fact]
    public void No_source_has_a_marker_of_unfinished_work() =>
        Repository.AssertNone(
            from source in Repository.Sources
            from Match match in DeferredWorkRegex().Matches(source.Text)
            select $"{source.Path}: {match.Value}"
        );

    [Fact]
    public void A_warning_is_switched_off_with_a_reason() =>
        Repository.AssertNone(
            from source in Repository.Sources
            from Match match in PragmaRegex().Matches(source.Text)
            where !match.Value.Contains("//", StringComparison.Ordinal)
            select $"{source.Path}: {match.Value.Trim()} has no reason (// ...) on its line"
        );

    [Fact]
    public void Property_tests_are_seeded() =>
        Repository.AssertNone(
            Repository
                .Sources.Where(source => source.Text.Contains("using CsCheck;", StringComparison.Ordinal))
                .SelectMany(source => source.Find(UnseededRegex()))
        );

    [GeneratedRegex(@"\.GetAwaiter\(\)\s*\.GetResult\(\)|\.Wait\(\)|\bThread\.Sleep\b|\bTask\.Wait(?:All|Any)\b")]
    private static partial Regex BlockingRegex();

    [GeneratedRegex(@"(?<!\.Seeded\(\)\s*)\.Sample\w*\(")]
    private static partial Regex UnseededRegex();

    [GeneratedRegex(@"\basync void\b")]
    private static partial Regex AsyncVoidRegex();

    [GeneratedRegex(@"\bProcess\.Start\b|\bStartInfo\b")]
    private static partial Regex ProcessStartRegex();

    // Written so that this file does not find itself.
    [GeneratedRegex(@"\bTO[D]O\b|\bFIX[M]E\b|\bHA[C]K\b|\bNotImplemented[E]xception\b")]
    private static partial Regex DeferredWorkRegex();

    [GeneratedRegex(@"^\s*#pragma warning disable[^\n]*", RegexOptions.Multiline)]
    private static partial Regex PragmaRegex();
}
