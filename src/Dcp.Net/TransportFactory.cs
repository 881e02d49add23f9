using Dcp.Net.Epoll;
using Dcp.Net.Uring;

namespace Dcp.Net;

/// <summary>Creates the best transport for this host.</summary>
public static class TransportFactory
{
    /// <summary>
    /// Overrides <see cref="TransportSettings.Kind"/>: <c>auto</c>, <c>io_uring</c> or <c>sockets</c>. For tests.
    /// </summary>
    public const string OverrideVariable = "DCP_TRANSPORT";

    /// <summary>A running transport. Any thread.</summary>
    /// <exception cref="NotSupportedException">io_uring was requested and cannot be used. The message has the
    /// reason.</exception>
    public static Transport Create(TransportSettings settings)
    {
        var kind = ReadOverride() ?? settings.Kind;
        var reactorCount = settings.ReactorCount > 0 ? settings.ReactorCount : Environment.ProcessorCount;
        if (kind != TransportKind.Sockets)
        {
            var unavailableReason = UringProbe.GetUnavailableReason();
            if (unavailableReason is null)
            {
                try
                {
                    return UringTransport.Start(reactorCount, settings.Clock, settings.Log);
                }
                catch (UringException exception)
                {
                    // The probe succeeded, but creating the real rings failed. The usual reason is the user's limit of
                    // locked memory, which all its processes share.
                    unavailableReason = exception.Message;
                }
            }

            if (kind == TransportKind.IoUring)
                throw new NotSupportedException($"io_uring cannot be used: {unavailableReason}");
            settings.Log?.Invoke($"using sockets instead of io_uring: {unavailableReason}");
        }

        return EpollTransport.Start(reactorCount, settings.Clock, settings.Log);
    }

    private static TransportKind? ReadOverride() =>
        Environment.GetEnvironmentVariable(OverrideVariable) switch
        {
            null or "" => null,
            "auto" => TransportKind.Auto,
            "io_uring" => TransportKind.IoUring,
            "sockets" => TransportKind.Sockets,
            var other => throw new NotSupportedException(
                $"{OverrideVariable}={other}: must be auto, io_uring or sockets"
            ),
        };
}
