namespace Dcp.Net;

/// <summary>Reads files of /proc and /sys, any of which a kernel or a sandbox may lack or hide.</summary>
public static class KernelFile
{
    /// <summary>The text without surrounding white space; empty if the file cannot be read.</summary>
    public static string Read(string path)
    {
        try
        {
            return File.ReadAllText(path).Trim();
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException)
        {
            return "";
        }
    }
}
