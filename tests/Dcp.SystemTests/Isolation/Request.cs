using System.Buffers;
using Dcp.SystemTests.Wire;

namespace Dcp.SystemTests.Isolation;

/// <summary>Messages that are sent together.</summary>
/// <param name="Description">Description for error messages.</param>
/// <param name="ResponseCount">Number of ReadyForQuery messages in the response.</param>
internal sealed record Request(string Description, byte[] Bytes, int ResponseCount)
{
    /// <summary>Positions at which the bytes are divided into pieces, which are sent one by one.</summary>
    public int[] SplitPoints { get; init; } = [];

    public static Request Query(string sql) => Create(sql, 1, Send.Query(sql));

    public static Request Create(
        string description,
        int responseCount,
        params IEnumerable<Action<IBufferWriter<byte>>> messages
    )
    {
        ArrayBufferWriter<byte> output = new();
        foreach (var message in messages)
            message(output);
        return new(description, output.WrittenSpan.ToArray(), responseCount);
    }

    /// <summary>Joins requests, so that they are sent together.</summary>
    public static Request Pipeline(IEnumerable<Request> requests)
    {
        Request[] parts = [.. requests];
        return new(
            string.Join("  »  ", parts.Select(request => request.Description)),
            [.. parts.SelectMany(request => request.Bytes)],
            parts.Sum(request => request.ResponseCount)
        );
    }
}
