namespace Dcp.Wire;

/// <summary>The result of <see cref="MessageAssembler"/> for a chunk.</summary>
public enum AssembleResult : byte
{
    /// <summary>More bytes are needed; all of the chunk was consumed.</summary>
    NeedMore,

    /// <summary>A message is complete, and its body can be read.</summary>
    Message,

    /// <summary>
    /// The length is below 4 (for a startup packet below 8) or above the limit for this kind of stream. The stream
    /// cannot continue.
    /// </summary>
    BadLength,

    /// <summary>
    /// The body is longer than the assembler's limit, and nothing of it was stored. The stream can only continue with
    /// <see cref="MessageAssembler.SkipBody"/>.
    /// </summary>
    TooLong,
}
