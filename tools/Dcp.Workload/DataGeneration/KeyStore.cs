using System.Text;

namespace Dcp.Workload.DataGeneration;

/// <summary>A list of keys that moves to temporary files when it grows. Add all before reading any.</summary>
internal sealed class KeyStore(int columnCount) : IDisposable
{
    private const int MaxBytesInMemory = 4 << 20;

    private Stream _keys = new MemoryStream();
    private Stream _offsets = new MemoryStream();

    public long Count { get; private set; }

    public void Add(string[] key)
    {
        if (_keys is MemoryStream && _keys.Length + _offsets.Length > MaxBytesInMemory)
            (_keys, _offsets) = (MoveToFile(_keys), MoveToFile(_offsets));
        _offsets.Write(BitConverter.GetBytes(_keys.Position));
        foreach (var value in key)
        {
            var bytes = Encoding.UTF8.GetBytes(value);
            _keys.Write(BitConverter.GetBytes(bytes.Length));
            _keys.Write(bytes);
        }

        Count++;
    }

    public string[] Get(long index)
    {
        _offsets.Position = index * sizeof(long);
        _keys.Position = BitConverter.ToInt64(Read(_offsets, sizeof(long)));
        var key = new string[columnCount];
        for (var i = 0; i < key.Length; i++)
            key[i] = Encoding.UTF8.GetString(Read(_keys, BitConverter.ToInt32(Read(_keys, sizeof(int)))));
        return key;
    }

    public void Dispose()
    {
        _keys.Dispose();
        _offsets.Dispose();
    }

    private static byte[] Read(Stream stream, int count)
    {
        var bytes = new byte[count];
        stream.ReadExactly(bytes);
        return bytes;
    }

    private static FileStream MoveToFile(Stream memory)
    {
        // The file has no name from the start, so not even a killed process leaves it behind.
        var path = Path.GetTempFileName();
        FileStream file = new(path, FileMode.Open);
        File.Delete(path);
        ((MemoryStream)memory).WriteTo(file);
        return file;
    }
}
