using System.Text.RegularExpressions;

namespace Dcp.Tests.Conventions;

/// <summary>System tests run on a real clock and a busy machine, so they must not depend on timing.</summary>
public sealed partial class WaitingTests
{
    private const string Folder = "tests/Dcp.SystemTests/";

    /// <summary>The two helpers, and fake servers whose behavior includes time.</summary>
    private static readonly string[] s_filesAllowedToSleep =
    [
        "Support/Eventually.cs",
        "Support/Delay.cs",
        "Support/SlowRelay.cs",
        "Cockroach/Fake/FakeNode.cs",
    ];

    private static IEnumerable<SourceFile> SystemTests =>
        Repository.Sources.Where(source => source.Path.StartsWith(Folder, StringComparison.Ordinal));

    [Fact]
    public void System_tests_sleep_only_through_Eventually_and_Delay() =>
        Repository.AssertNone(
            SystemTests
                .Where(source => !s_filesAllowedToSleep.Contains(source.Path[Folder.Length..]))
                .SelectMany(source => source.Find(SleepRegex()))
                .Select(location => $"{location}: use Eventually to wait, or Delay if the time itself matters")
        );

    [Fact]
    public void System_tests_assert_the_absence_of_a_text_only_in_a_complete_log() =>
        Repository.AssertNone(
            SystemTests
                .SelectMany(source => source.Find(AbsenceInLogRegex()))
                .Select(location => $"{location}: the line may still be on its way, so use StopAndReadLogAsync")
        );

    [GeneratedRegex(@"\b(?:Task\s*\.Delay|Thread\.Sleep|SpinWait|PeriodicTimer)\b")]
    private static partial Regex SleepRegex();

    // PostgreSQL writes a line to its log before it responds.
    [GeneratedRegex(@"Assert\.DoesNot(?:Contain|Match)\([^;]*(?<![Ss]erver)\.Log\b")]
    private static partial Regex AbsenceInLogRegex();
}
