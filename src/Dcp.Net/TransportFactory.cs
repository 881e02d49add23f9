using Dcp.Net.Epoll;
using Dcp.Net.Uring;

namespace Dcp.Net;

/// <summary>Creates the best transport for this host.</summary>
public static class TransportFactory
{
    /// <summary>
    /// Decides in place of <see cref="TransportKind.Auto"/>, for tests and benchmarks whose child processes write
    /// their own configuration.
    /// </summary>
    public const string OverrideVariable = "DCP_TRANSPORT";

    /// <summary>A running transport. Any thread.</summary>
    /// <exception cref="IOException">The requested transport cannot be used. The message has the reason.</exception>
    public static Transport Create(TransportSettings settings) =>
        Create(settings.Kind == TransportKind.Auto ? settings with { Kind = ReadOverride() } : settings, static () =>
            UringProbe.Features
        );

    internal static Transport Create(TransportSettings settings, Func<UringFeatures> probeFeatures)
    {
        var reactorCount = settings.ReactorCount > 0 ? settings.ReactorCount : Environment.ProcessorCount;
        if (settings.Kind == TransportKind.Sockets)
            return StartSockets();
        if (UringProbe.GetUnavailableReason() is { } unavailableReason)
            return FallBack(unavailableReason);
        if (probeFeatures().Drawback is { } drawback)
        {
            if (settings.Kind == TransportKind.Auto)
                return FallBack(drawback);
            settings.Log?.Invoke($"{drawback}; transport = auto avoids that");
        }

        try
        {
            return UringTransport.Start(reactorCount, settings.Clock, settings.Log);
        }
        catch (UringException exception)
        {
            // The probe succeeded, but creating the real rings failed. The usual reason is the user's limit of
            // locked memory, which all its processes share.
            return FallBack(exception.Message);
        }

        EpollTransport FallBack(string reason)
        {
            if (settings.Kind == TransportKind.IoUring)
                throw new IOException($"io_uring cannot be used: {reason}");
            settings.Log?.Invoke($"using sockets instead of io_uring: {reason}");
            return StartSockets();
        }

        EpollTransport StartSockets() => EpollTransport.Start(reactorCount, settings.Clock, settings.Log);
    }

    private static TransportKind ReadOverride() =>
        Environment.GetEnvironmentVariable(OverrideVariable) switch
        {
            null or "" or "auto" => TransportKind.Auto,
            "io_uring" => TransportKind.IoUring,
            "sockets" => TransportKind.Sockets,
            var other => throw new IOException($"{OverrideVariable}={other}: must be auto, io_uring or sockets"),
        };
}
