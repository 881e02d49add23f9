using Dcp.Server.Pools;

namespace Dcp.Server.Session;

/// <summary>
/// A login for a PAM helper to check, and the format of both directions of its pipes. The helper always has the
/// pooler's version, so the format may change.
/// </summary>
/// <param name="Address">The client's address; empty over a Unix socket.</param>
internal sealed record PamRequest(string User, string Password, string Address)
{
    /// <summary>The reply repeats it, so that no stray output of a module can stand for a verdict.</summary>
    private string Id { get; init; } = $"{Guid.NewGuid():N}";

    /// <exception cref="EndOfStreamException">The pooler has closed the pipe.</exception>
    internal static PamRequest Read(BinaryReader reader) =>
        new(reader.ReadString(), reader.ReadString(), reader.ReadString()) { Id = reader.ReadString() };

    internal byte[] Encode()
    {
        using MemoryStream bytes = new();
        using BinaryWriter writer = new(bytes);
        foreach (var text in (ReadOnlySpan<string>)[User, Password, Address, Id])
            writer.Write(text);
        return bytes.ToArray();
    }

    internal string FormatReply(PasswordVerdict verdict) =>
        $"{Id} {(int)verdict.Kind} {verdict.Delay.Ticks} {verdict.Reason}\n";

    /// <summary>Null if the line is not the reply to this request.</summary>
    internal PasswordVerdict? ParseReply(string line) =>
        line.Split(' ', 4) is [var id, [var kind], var delay, var reason]
        && id == Id
        && long.TryParse(delay, out var ticks)
            ? new PasswordVerdict((VerdictKind)(kind - '0'), reason) { Delay = TimeSpan.FromTicks(ticks) }
            : null;

    /// <summary>Leaves out the password.</summary>
    public override string ToString() => User;
}
