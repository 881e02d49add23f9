namespace Dcp.Server.Config.HaproxyImport;

/// <summary>A section of an haproxy.cfg.</summary>
/// <param name="Defaults">The defaults section that this section inherits from, or null.</param>
internal sealed record HaproxySection(string Kind, string Name, int LineNumber, HaproxySection? Defaults)
{
    internal List<HaproxyLine> Lines { get; } = [];

    /// <summary>The defaults section named by <c>from</c>; empty if there is no <c>from</c>.</summary>
    internal string DefaultsName { get; init; } = "";

    /// <summary>
    /// The last line that begins with these words, in this section or in its defaults. A <c>no option</c> in the
    /// defaults counts too.
    /// </summary>
    internal HaproxyLine? Find(params ReadOnlySpan<string> words)
    {
        for (var i = Lines.Count - 1; i >= 0; i--)
        {
            if (Lines[i].StartsWith(words))
                return Lines[i];
            if (Lines[i].Keyword == "no" && Lines[i].Words.Skip(1).SequenceEqual(words.ToArray()))
                return null;
        }
        return Defaults?.Find(words);
    }

    /// <summary>The last matching line in this section, or else in its defaults.</summary>
    internal HaproxyLine? FindLast(Predicate<HaproxyLine> matches) =>
        Lines.FindLast(matches) ?? Defaults?.FindLast(matches);

    /// <summary>All lines with a keyword in this section, or else in its defaults.</summary>
    internal IReadOnlyList<HaproxyLine> FindAll(string keyword)
    {
        var ownLines = Lines.FindAll(line => line.Keyword == keyword);
        return ownLines.Count > 0 || Defaults is null ? ownLines : Defaults.FindAll(keyword);
    }
}
