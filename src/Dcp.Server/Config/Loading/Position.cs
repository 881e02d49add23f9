namespace Dcp.Server.Config;

/// <summary>The position of a text: a file and a line, from 1 on (0 for the file as a whole).</summary>
public readonly record struct Position(string File, int Line)
{
    public override string ToString() => Line > 0 ? $"{File}:{Line}" : File;
}
