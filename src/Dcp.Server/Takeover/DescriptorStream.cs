using System.Net.Sockets;
using Dcp.Net;

namespace Dcp.Server.Takeover;

/// <summary>
/// A channel as a stream, for a client of the old process's console. Keeps the descriptors that arrive with the data.
/// </summary>
internal sealed class DescriptorStream(DescriptorChannel channel) : Stream
{
    private readonly List<int> _descriptors = [];

    public override bool CanRead => true;

    public override bool CanWrite => true;

    public override bool CanSeek => false;

    public override long Length => throw new NotSupportedException();

    public override long Position
    {
        get => throw new NotSupportedException();
        set => throw new NotSupportedException();
    }

    /// <summary>Returns the descriptors since the last call, in their order. They belong to the caller.</summary>
    internal int[] TakeDescriptors()
    {
        int[] taken = [.. _descriptors];
        _descriptors.Clear();
        return taken;
    }

    public override int Read(byte[] buffer, int offset, int count)
    {
        try
        {
            return channel.Receive(buffer.AsSpan(offset, count), _descriptors);
        }
        catch (SocketException exception)
        {
            throw new IOException(exception.Message, exception);
        }
    }

    public override void Write(byte[] buffer, int offset, int count)
    {
        try
        {
            channel.Send(buffer.AsSpan(offset, count), []);
        }
        catch (SocketException exception)
        {
            throw new IOException(exception.Message, exception);
        }
    }

    public override void Flush() { }

    public override long Seek(long offset, SeekOrigin origin) => throw new NotSupportedException();

    public override void SetLength(long value) => throw new NotSupportedException();

    protected override void Dispose(bool disposing)
    {
        foreach (var descriptor in TakeDescriptors())
            DescriptorChannel.Close(descriptor);
        channel.Dispose();
        base.Dispose(disposing);
    }
}
