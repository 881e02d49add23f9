using Dcp.Demo;
using Dcp.Tests.Sampling;

namespace Dcp.Tests.Demo;

public sealed class PlainDisplayTests
{
    [Fact]
    public void A_step_prints_its_result_and_its_progress_only_while_it_is_long()
    {
        ManualTime time = new();
        StringWriter output = new();
        PlainDisplay display = new(output, time);
        time.Advance(100);
        var step = display.Begin("Run");

        step.Report(0, "just begun");
        time.Advance(29);
        step.Report(0.1, "too soon");
        time.Advance(1);
        step.Report(0, "warming up");
        time.Advance(29);
        step.Report(0.2, "too soon again");
        time.Advance(1);
        step.Report(0.25, "4 clients");
        step.End("500 cycles/s");

        Assert.Equal(
            ["[ 130.0 s] Run: warming up", "[ 160.0 s] Run: 25 %, 4 clients", "[ 160.0 s] Run: 500 cycles/s"],
            output.ToString().Split('\n', StringSplitOptions.RemoveEmptyEntries)
        );
    }
}
