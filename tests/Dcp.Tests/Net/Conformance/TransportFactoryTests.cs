using Dcp.Net;
using Dcp.Net.Uring;
using Dcp.Tests.Net.Uring;

namespace Dcp.Tests.Net.Conformance;

public sealed class TransportFactoryTests
{
    [UringTheory]
    [InlineData(TransportKind.Auto, true, true, "io_uring", "^$")]
    [InlineData(TransportKind.Auto, true, false, "sockets", "^using sockets instead of io_uring: .* iowait$")]
    [InlineData(TransportKind.Auto, false, true, "sockets", "^using sockets instead of io_uring: .* large messages$")]
    [InlineData(TransportKind.Auto, false, false, "sockets", "^using sockets .* iowait, and .* large messages$")]
    [InlineData(TransportKind.IoUring, true, true, "io_uring", "^$")]
    [InlineData(TransportKind.IoUring, false, false, "io_uring", "iowait, and .*; transport = auto avoids that$")]
    [InlineData(TransportKind.Sockets, false, false, "sockets", "^$")]
    public async Task The_kernel_s_features_decide_the_default_and_the_log_names_missing_ones(
        TransportKind kind,
        bool canLimitReceive,
        bool canAvoidIoWait,
        string expectedName,
        string expectedLog
    )
    {
        List<string> logLines = [];
        await using var transport = TransportFactory.Create(
            new TransportSettings
            {
                Kind = kind,
                Log = logLines.Add,
                ReactorCount = 1,
            },
            () => new UringFeatures(canLimitReceive, canAvoidIoWait)
        );
        Assert.Equal(expectedName, transport.Name);
        Assert.Matches(expectedLog, string.Join('\n', logLines));
    }

    [UringFact]
    public void The_probe_finds_the_features_of_a_new_kernel()
    {
        Assert.SkipWhen(Environment.OSVersion.Version < new Version(6, 17), "needs Linux 6.17");
        Assert.Equal(new UringFeatures(CanLimitReceive: true, CanAvoidIoWait: true), UringProbe.Features);
    }

    [Fact]
    public async Task There_is_a_reactor_for_each_processor_unless_asked_otherwise()
    {
        await using var transport = TransportFactory.Create(new TransportSettings { Kind = TransportKind.Sockets });
        Assert.Equal(Environment.ProcessorCount, transport.Reactors.Count);
        await using var other = TransportFactory.Create(
            new TransportSettings { Kind = TransportKind.Sockets, ReactorCount = 3 }
        );
        Assert.Equal([0, 1, 2], other.Reactors.Select(reactor => reactor.Index));
        Assert.Equal("sockets", other.Name);
    }

    [Theory]
    [InlineData(1, "not permitted")]
    [InlineData(38, "no io_uring")]
    [InlineData(22, "too old")]
    [InlineData(12, "memlock")]
    public void An_io_uring_setup_error_is_explained(int errno, string expected) =>
        Assert.Contains(
            expected,
            UringProbe.DescribeError(new UringException("io_uring_setup", errno)),
            StringComparison.Ordinal
        );

    [Fact]
    public void The_limit_of_open_files_can_be_raised_again_and_again()
    {
        var limit = FileLimit.Raise();
        Assert.InRange(limit, 256, long.MaxValue);
        Assert.Equal(limit, FileLimit.Raise());
    }
}
