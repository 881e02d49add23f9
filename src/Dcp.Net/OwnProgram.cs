namespace Dcp.Net;

/// <summary>The way in which this program was started, for starting it again.</summary>
public static class OwnProgram
{
    /// <summary>The arguments before the program's own: its assembly if the executable is <c>dotnet</c>.</summary>
    public static IReadOnlyList<string> HostArguments { get; } =
        Path.GetFileNameWithoutExtension(Environment.ProcessPath) == "dotnet"
            ? [Path.Combine(AppContext.BaseDirectory, "dcp.dll")]
            : [];
}
