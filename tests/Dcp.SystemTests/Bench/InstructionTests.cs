using System.Globalization;
using System.Text.RegularExpressions;
using Dcp.SystemTests.Support;

namespace Dcp.SystemTests.Bench;

/// <summary>
/// Counts the processor instructions that the program executes per transaction, with valgrind, because other load on
/// the machine does not change this number. Two runs of different length are compared, so that the start and the end do
/// not count.
/// </summary>
[Trait("Category", "Instructions")]
public sealed partial class InstructionTests : IDisposable
{
    private const int ShortRunTransactions = 2_000;

    /// <summary>On a busy machine, runs differ by six million instructions. That is 30 per transaction.</summary>
    private const int LongRunTransactions = 202_000;

    private readonly string _tempDirectory = Directory.CreateTempSubdirectory("dcp-test-instructions-").FullName;

    public void Dispose() => Directory.Delete(_tempDirectory, recursive: true);

    // Two native builds of the same source differ by up to 400 instructions per transaction.
    [Theory]
    [InlineData("simple", 1, 7_200)]
    [InlineData("simple", 16, 6_500)]
    [InlineData("simple", 64, 7_100)]
    [InlineData("extended", 16, 9_750)]
    [InlineData("prepared", 16, 9_000)]
    public async Task A_transaction_stays_within_its_instruction_budget(
        string mode,
        int clients,
        int maxInstructions
    ) => Assert.InRange(await MeasureAsync(mode, clients, settings: ""), 2_000, maxInstructions);

    /// <summary>These requests are so large that shorter runs suffice.</summary>
    [Theory]
    [InlineData("traced", 6_000, 34_000)]
    [InlineData("rows", 2_500, 625_000)]
    public async Task A_long_query_or_result_stays_within_its_instruction_budget(
        string mode,
        int transactions,
        int maxInstructions
    ) => Assert.InRange(await MeasureAsync(mode, clients: 16, settings: "", transactions), 2_000, maxInstructions);

    [Theory]
    [InlineData("simple", "transaction_state=ignore")]
    [InlineData("extended", "transaction_state=ignore")]
    [InlineData("prepared", "transaction_state=ignore")]
    [InlineData("simple", "pool_mode=session")]
    [InlineData("extended", "pool_mode=session")]
    [InlineData("prepared", "pool_mode=session")]
    public async Task Observing_adds_at_most_five_percent(string mode, string settings)
    {
        var withoutObserving = await MeasureAsync(mode, clients: 16, settings);

        Assert.InRange(
            await MeasureAsync(mode, clients: 16, $"{settings},observe_traffic=1"),
            0,
            withoutObserving * 1.05
        );
    }

    /// <summary>Returns the instructions per transaction.</summary>
    private async Task<double> MeasureAsync(
        string mode,
        int clients,
        string settings,
        int transactions = LongRunTransactions
    )
    {
        var dcpPath = await DcpBinary.GetPathAsync();
        Assert.SkipWhen(
            File.Exists(Path.Combine(Path.GetDirectoryName(dcpPath)!, "dcp.dll")),
            "dcp is not compiled ahead of time here, and compiling it is most of what would be counted"
        );

        // Copied without its symbol file, which valgrind cannot read.
        var isolatedBinary = Path.Combine(_tempDirectory, "dcp");
        File.Copy(dcpPath, isolatedBinary, overwrite: true);
        var shortRunCount = await CountInstructionsAsync(isolatedBinary, mode, clients, settings, ShortRunTransactions);
        var longRunCount = await CountInstructionsAsync(isolatedBinary, mode, clients, settings, transactions);

        var perTransaction = (longRunCount - shortRunCount) / (double)(transactions - ShortRunTransactions);
        TestContext.Current.SendDiagnosticMessage(
            string.Create(
                CultureInfo.InvariantCulture,
                $"{mode}, {clients} clients {settings}: {perTransaction:0} instructions a transaction"
            )
        );
        return perTransaction;
    }

    private async Task<long> CountInstructionsAsync(
        string dcpPath,
        string mode,
        int clients,
        string settings,
        int transactions
    )
    {
        var result = await Tool.RunAsync(
            "valgrind",
            [
                "--tool=cachegrind",
                "--cache-sim=no",
                $"--cachegrind-out-file={Path.Combine(_tempDirectory, "out")}",
                dcpPath,
                "bench",
                "cores",
                "--mode",
                mode,
                "--clients",
                $"{clients}",
                .. settings.Length == 0 ? [] : (string[])["--set", settings],
                "--transactions",
                $"{transactions}",
            ],
            TimeSpan.FromMinutes(5)
        );
        result.EnsureSuccess();
        Assert.Contains($"{transactions} transactions", result.Output, StringComparison.Ordinal);
        return long.Parse(
            InstructionCountRegex().Match(result.Error).Groups[1].Value,
            NumberStyles.AllowThousands,
            CultureInfo.InvariantCulture
        );
    }

    // ==123== I   refs:      1,234,567
    [GeneratedRegex("I *refs: *([0-9,]+)")]
    private static partial Regex InstructionCountRegex();
}
