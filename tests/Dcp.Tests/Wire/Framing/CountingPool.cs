using System.Buffers;

namespace Dcp.Tests.Wire.Framing;

/// <summary>Counts rented buffers, and fails if one is returned twice or with its content.</summary>
internal sealed class CountingPool : ArrayPool<byte>
{
    private readonly HashSet<byte[]> _rentedBuffers = [];

    public int OutstandingCount => _rentedBuffers.Count;

    public int RentCount { get; private set; }

    public long RentedBytes { get; private set; }

    public override byte[] Rent(int minimumLength)
    {
        var buffer = new byte[minimumLength + 3];
        _rentedBuffers.Add(buffer);
        RentCount++;
        RentedBytes += minimumLength;
        return buffer;
    }

    public override void Return(byte[] array, bool clearArray = false)
    {
        Assert.True(_rentedBuffers.Remove(array), "Returned twice, or not rented here.");
        Assert.True(clearArray || !array.AsSpan().ContainsAnyExcept((byte)0), "A body was left in a returned buffer.");
    }
}
