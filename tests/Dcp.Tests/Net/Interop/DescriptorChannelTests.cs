using System.Net.Sockets;
using Dcp.Net;
using Dcp.Net.Interop;
using Dcp.Tests.Hosting;
using Dcp.Tests.Net.Conformance;

namespace Dcp.Tests.Net.Interop;

/// <summary>Run alone, because they change the limit of open files for the whole process.</summary>
[Collection<StartsProcesses>]
public sealed class DescriptorChannelTests
{
    [Fact]
    public unsafe void A_descriptor_beyond_the_file_limit_is_not_lost_silently()
    {
        var endPoint = UnixSockets.NewAbstract();
        using Socket listener = new(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
        listener.Bind(endPoint);
        listener.Listen(1);
        Socket client = new(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
        client.Connect(endPoint);
        using var sender = DescriptorChannel.FromSocket(client);
        using var receiver = DescriptorChannel.FromSocket(listener.Accept());
        sender.Send([1], [(int)listener.Handle]);
        var buffer = new byte[1];
        List<int> receivedDescriptors = new(1);

        Libc.ResourceLimit originalLimit;
        Assert.Equal(0, Libc.GetLimit(Libc.LimitOpenFiles, &originalLimit));
        var lowestFreeDescriptor = DescriptorChannel.Duplicate((int)listener.Handle);
        DescriptorChannel.Close(lowestFreeDescriptor);
        var exhaustedLimit = originalLimit with { Soft = (ulong)lowestFreeDescriptor };
        var error = SocketError.Success;
        _ = Libc.SetLimit(Libc.LimitOpenFiles, &exhaustedLimit);
        try
        {
            receiver.Receive(buffer, receivedDescriptors);
        }
        catch (SocketException exception)
        {
            error = exception.SocketErrorCode;
        }
        finally
        {
            _ = Libc.SetLimit(Libc.LimitOpenFiles, &originalLimit);
        }

        Assert.Equal(SocketError.TooManyOpenSockets, error);
        Assert.Empty(receivedDescriptors);
    }
}
