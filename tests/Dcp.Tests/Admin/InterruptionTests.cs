using System.Runtime.InteropServices;
using Dcp.Cli;
using Dcp.Tests.Sampling;

namespace Dcp.Tests.Admin;

public sealed class InterruptionTests
{
    private readonly ManualTime _time = new();

    [Fact]
    public void The_first_signal_requests_a_stop_and_sets_the_exit_code()
    {
        using Interruption interruption = new(_time);

        Assert.True(ContinuesAfter(interruption, PosixSignal.SIGINT, 2));
        Assert.True(interruption.IsInterrupted);
        Assert.Equal(130, interruption.ExitCode);
    }

    [Fact]
    public void A_duplicate_of_the_first_signal_changes_nothing()
    {
        using Interruption interruption = new(_time);
        ContinuesAfter(interruption, PosixSignal.SIGINT, 2);
        _time.Advance(Interruption.DuplicateWindow.TotalSeconds / 2);

        Assert.True(ContinuesAfter(interruption, PosixSignal.SIGINT, 2));
        Assert.True(ContinuesAfter(interruption, PosixSignal.SIGHUP, 1));
        Assert.Equal(130, interruption.ExitCode);
    }

    [Fact]
    public void A_second_signal_ends_the_program()
    {
        using Interruption interruption = new(_time);
        ContinuesAfter(interruption, PosixSignal.SIGTERM, 15);
        _time.Advance(Interruption.DuplicateWindow.TotalSeconds);

        Assert.False(ContinuesAfter(interruption, PosixSignal.SIGTERM, 15));
    }

    [Fact]
    public void A_late_hangup_does_not_end_the_cleanup()
    {
        using Interruption interruption = new(_time);
        ContinuesAfter(interruption, PosixSignal.SIGHUP, 1);
        _time.Advance(10);

        Assert.True(ContinuesAfter(interruption, PosixSignal.SIGHUP, 1));
    }

    private static bool ContinuesAfter(Interruption interruption, PosixSignal signal, int signalNumber)
    {
        PosixSignalContext context = new(signal);
        interruption.OnSignal(context, signalNumber);
        return context.Cancel;
    }
}
