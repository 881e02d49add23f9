using Dcp.Net.Interop;

namespace Dcp.Net.Uring;

/// <summary>Tests whether io_uring can be used on this host, by using it.</summary>
internal static unsafe class UringProbe
{
    private const int ProbedOperationCount = 64;
    private const int ProbeHeaderSize = 16;

    private static readonly byte[] RequiredOperations =
    [
        UringAbi.OpAccept,
        UringAbi.OpAsyncCancel,
        UringAbi.OpConnect,
        UringAbi.OpClose,
        UringAbi.OpRead,
        UringAbi.OpSend,
        UringAbi.OpSendMessage,
        UringAbi.OpReceive,
    ];

    private static readonly Lazy<UringFeatures> s_features = new(ProbeFeatures);

    /// <summary>Any thread.</summary>
    internal static UringFeatures Features => s_features.Value;

    /// <summary>
    /// The reason why io_uring cannot be used, in one line; null if everything needed is available. Any thread.
    /// </summary>
    internal static string? GetUnavailableReason()
    {
        if (!OperatingSystem.IsLinux())
            return "this is not Linux";
        try
        {
            using Ring ring = new(8, 16);
            using BufferRing buffers = new(ring, 8, 4096);
            ring.Enable();
            return FindMissingOperation(ring) is { } missingOpCode
                ? $"the kernel ({Environment.OSVersion.Version}) lacks io_uring operation {missingOpCode}; 6.1 or later is needed"
                : null;
        }
        catch (UringException e)
        {
            return DescribeError(e);
        }
    }

    internal static string DescribeError(UringException e) =>
        e.ErrorNumber switch
        {
            Errno.NotPermitted or Errno.AccessDenied =>
                "io_uring is not permitted (seccomp filter or kernel.io_uring_disabled)",
            Errno.NoSystemCall => "the kernel has no io_uring, or a container's seccomp filter blocks it",
            Errno.InvalidArgument or Errno.NotSupported =>
                $"the kernel ({Environment.OSVersion.Version}) is too old: 6.1 or later is required ({e.Message})",
            Errno.NoMemory => $"could not lock enough memory: raise the memlock limit ({e.Message})",
            _ => e.Message,
        };

    private static UringFeatures ProbeFeatures()
    {
        try
        {
            using Ring ring = new(8, 16);
            ring.Enable();
            return new UringFeatures(AcceptsReceiveLimit(ring), !ring.CountsAsIoWait);
        }
        catch (UringException)
        {
            return default;
        }
    }

    /// <summary>The kernel checks a request's settings (EINVAL) before its descriptor (EBADF).</summary>
    private static bool AcceptsReceiveLimit(Ring ring)
    {
        ref var sqe = ref ring.GetSqe();
        sqe.OpCode = UringAbi.OpReceive;
        sqe.Flags = UringAbi.SqeBufferSelect;
        sqe.IoPriority = UringAbi.ReceiveMultishot;
        sqe.OptionLength = 1;
        sqe.Fd = -1;
        _ = ring.Enter(1, -1);
        var (head, tail) = ring.GetCompletionRange();
        return head != tail && ring.GetCqe(head).Result == -Errno.BadDescriptor;
    }

    private static byte? FindMissingOperation(Ring ring)
    {
        var probe = stackalloc byte[ProbeHeaderSize + (ProbedOperationCount * sizeof(ProbedOperation))];
        new Span<byte>(probe, ProbeHeaderSize + (ProbedOperationCount * sizeof(ProbedOperation))).Clear();
        ring.Register(UringAbi.RegisterProbe, probe, ProbedOperationCount, "IORING_REGISTER_PROBE");
        var operations = (ProbedOperation*)(probe + ProbeHeaderSize);
        foreach (var opCode in RequiredOperations)
        {
            if ((operations[opCode].Flags & UringAbi.ProbeSupported) == 0)
                return opCode;
        }

        return null;
    }
}
