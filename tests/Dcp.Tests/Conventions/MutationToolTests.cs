using System.Diagnostics;
using Dcp.SystemTests.Support;

namespace Dcp.Tests.Conventions;

public sealed class MutationToolTests
{
    [Fact]
    public async Task The_mutation_tool_passes_its_own_tests()
    {
        Prerequisites.RequireProgram("python3");
        ProcessStartInfo info = new("python3", [Repository.GetPath("tests/mutate_test.py")])
        {
            RedirectStandardError = true,
        };
        using var python = Process.Start(info)!;

        var report = await python.StandardError.ReadToEndAsync(TestContext.Current.CancellationToken);
        await python.WaitForExitAsync(TestContext.Current.CancellationToken);

        Assert.True(python.ExitCode == 0, report);
    }
}
