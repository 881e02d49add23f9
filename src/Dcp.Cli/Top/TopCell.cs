namespace Dcp.Cli.Top;

/// <summary>A piece of text with its style.</summary>
internal readonly record struct TopCell(string Text, TopStyle Style = TopStyle.Plain)
{
    public static implicit operator TopCell(string text) => new(text);
}

/// <summary>The emphasis of a cell, which is invisible on a terminal without colours.</summary>
internal enum TopStyle
{
    Plain,
    Heading,
    Faint,
    Good,
    Warning,
    Bad,
}
