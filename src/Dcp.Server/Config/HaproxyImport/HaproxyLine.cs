namespace Dcp.Server.Config.HaproxyImport;

/// <summary>A line of an haproxy.cfg, split into words.</summary>
internal sealed record HaproxyLine(int Number, IReadOnlyList<string> Words)
{
    internal string Keyword => Words[0];

    /// <summary>The word at this index, or an empty one.</summary>
    internal string this[int index] => index < Words.Count ? Words[index] : "";

    /// <summary>The line begins with these words.</summary>
    internal bool StartsWith(params ReadOnlySpan<string> words)
    {
        for (var i = 0; i < words.Length; i++)
        {
            if (this[i] != words[i])
                return false;
        }
        return true;
    }

    public override string ToString() => string.Join(' ', Words);
}
