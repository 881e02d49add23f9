namespace Dcp.Cli.Top;

/// <summary>A piece of text with its shade.</summary>
internal readonly record struct TopCell(string Text, TopShade Shade = TopShade.Plain)
{
    public static implicit operator TopCell(string text) => new(text);
}

/// <summary>The emphasis of a cell, which is invisible on a terminal without colours.</summary>
internal enum TopShade
{
    Plain,
    Heading,
    Faint,
    Good,
    Warning,
    Bad,
}
