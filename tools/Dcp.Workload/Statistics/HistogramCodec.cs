using System.Buffers.Binary;
using System.IO.Compression;
using System.Numerics;
using HdrHistogram;

namespace Dcp.Workload.Statistics;

/// <summary>
/// HdrHistogram's compressed V2 format, with three significant digits and a lowest value of 1 (see
/// encodeIntoCompressedByteBuffer in org.HdrHistogram.Histogram). The package's own reader needs reflection, which a
/// native binary lacks, and its writer omits the zlib checksum that other readers require.
/// </summary>
internal static class HistogramCodec
{
    public const int SignificantDigits = 3;

    private const int CompressedCookie = 0x1c849314;
    private const int Cookie = 0x1c849313;
    private const int CompressedHeaderLength = 8;
    private const int HeaderLength = 40;
    private const int MaxPayloadSize = 1 << 20;

    // With three digits, a bucket has 2048 sub-buckets. All buckets except the first use only the upper half.
    private const int SubBucketHalfLog2 = 10;
    private const int SubBucketHalfCount = 1 << SubBucketHalfLog2;
    private const long SubBucketMask = (2 * SubBucketHalfCount) - 1;

    public static byte[] Encode(HistogramBase histogram)
    {
        using MemoryStream payload = new();
        var nextIndex = 0;
        foreach (var recordedValue in histogram.RecordedValues())
        {
            var index = IndexOf(recordedValue.ValueIteratedTo);
            if (index > nextIndex)
                WriteVarint(payload, nextIndex - index);
            WriteVarint(payload, recordedValue.CountAtValueIteratedTo);
            nextIndex = index + 1;
        }

        Span<byte> header = stackalloc byte[HeaderLength];
        BinaryPrimitives.WriteInt32BigEndian(header, Cookie);
        BinaryPrimitives.WriteInt32BigEndian(header[4..], (int)payload.Length);
        BinaryPrimitives.WriteInt32BigEndian(header[8..], 0);
        BinaryPrimitives.WriteInt32BigEndian(header[12..], SignificantDigits);
        BinaryPrimitives.WriteInt64BigEndian(header[16..], histogram.LowestTrackableValue);
        BinaryPrimitives.WriteInt64BigEndian(header[24..], histogram.HighestTrackableValue);
        BinaryPrimitives.WriteDoubleBigEndian(header[32..], 1);

        using MemoryStream compressed = new();
        compressed.Write(stackalloc byte[CompressedHeaderLength]);
        using (ZLibStream zlib = new(compressed, CompressionLevel.Fastest, leaveOpen: true))
        {
            zlib.Write(header);
            payload.WriteTo(zlib);
        }

        var bytes = compressed.ToArray();
        BinaryPrimitives.WriteInt32BigEndian(bytes, CompressedCookie);
        BinaryPrimitives.WriteInt32BigEndian(bytes.AsSpan(4), bytes.Length - CompressedHeaderLength);
        return bytes;
    }

    /// <summary>Adds an encoded histogram to a histogram with three significant digits.</summary>
    /// <exception cref="InvalidDataException">The data is invalid or has a different precision or range.</exception>
    public static void DecodeInto(HistogramBase histogram, byte[] bytes)
    {
        if (
            bytes.Length < CompressedHeaderLength
            || BinaryPrimitives.ReadInt32BigEndian(bytes) != CompressedCookie
            || BinaryPrimitives.ReadInt32BigEndian(bytes.AsSpan(4)) != bytes.Length - CompressedHeaderLength
        )
        {
            throw new InvalidDataException("not a histogram in HdrHistogram's compressed V2 format");
        }

        using ZLibStream zlib = new(
            new MemoryStream(bytes, CompressedHeaderLength, bytes.Length - CompressedHeaderLength),
            CompressionMode.Decompress
        );
        try
        {
            var header = new byte[HeaderLength];
            zlib.ReadExactly(header);
            var payload = new byte[ReadPayloadLength(header)];
            zlib.ReadExactly(payload);
            AddCounts(histogram, payload);
        }
        catch (EndOfStreamException e)
        {
            throw new InvalidDataException("truncated histogram", e);
        }
    }

    private static int ReadPayloadLength(ReadOnlySpan<byte> header)
    {
        var length = BinaryPrimitives.ReadInt32BigEndian(header[4..]);
        var isSupported =
            BinaryPrimitives.ReadInt32BigEndian(header) == Cookie
            && BinaryPrimitives.ReadInt32BigEndian(header[8..]) == 0
            && BinaryPrimitives.ReadInt32BigEndian(header[12..]) == SignificantDigits
            && BinaryPrimitives.ReadInt64BigEndian(header[16..]) == 1
            && length is >= 0 and <= MaxPayloadSize;
        return isSupported ? length : throw new InvalidDataException("unsupported histogram format, precision or unit");
    }

    private static void AddCounts(HistogramBase histogram, ReadOnlySpan<byte> payload)
    {
        long index = 0;
        while (!payload.IsEmpty)
        {
            var number = ReadVarint(ref payload);
            if (number < 0)
            {
                index = checked(index - number);
                continue;
            }

            var value = index <= int.MaxValue ? ValueAt((int)index) : long.MaxValue;
            if (value > histogram.HighestTrackableValue)
                throw new InvalidDataException("histogram value out of range");
            if (number > 0)
                histogram.RecordValueWithCount(value, number);
            index++;
        }
    }

    private static int IndexOf(long value)
    {
        var bucket = 63 - SubBucketHalfLog2 - BitOperations.LeadingZeroCount((ulong)(value | SubBucketMask));
        return ((bucket + 1) << SubBucketHalfLog2) + (int)(value >> bucket) - SubBucketHalfCount;
    }

    private static long ValueAt(int index)
    {
        var bucket = (index >> SubBucketHalfLog2) - 1;
        long subBucket = (index & (SubBucketHalfCount - 1)) + SubBucketHalfCount;
        return bucket < 0 ? subBucket - SubBucketHalfCount
            : bucket < 63 - SubBucketHalfLog2 - 1 ? subBucket << bucket
            : long.MaxValue;
    }

    /// <summary>ZigZag encoding, then seven bits per byte, low bits first. A ninth byte holds eight bits.</summary>
    private static void WriteVarint(MemoryStream stream, long number)
    {
        var remaining = (ulong)((number << 1) ^ (number >> 63));
        for (var i = 0; i < 8 && remaining >= 0x80; i++)
        {
            stream.WriteByte((byte)(remaining | 0x80));
            remaining >>= 7;
        }

        stream.WriteByte((byte)remaining);
    }

    private static long ReadVarint(ref ReadOnlySpan<byte> bytes)
    {
        ulong value = 0;
        for (var i = 0; i < bytes.Length; i++)
        {
            var isLast = i == 8 || bytes[i] < 0x80;
            value |= (i == 8 ? bytes[i] : bytes[i] & 0x7FUL) << (7 * i);
            if (!isLast)
                continue;
            bytes = bytes[(i + 1)..];
            return (long)(value >> 1) ^ -(long)(value & 1);
        }

        throw new InvalidDataException("histogram truncated inside a number");
    }
}
