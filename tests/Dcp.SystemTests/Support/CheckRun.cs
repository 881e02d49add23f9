namespace Dcp.SystemTests.Support;

/// <summary>Runs <c>dcp check --ask</c> on a configuration that no pooler has to accept.</summary>
public static class CheckRun
{
    public static async Task<ToolResult> AskAsync(PoolerConfig config)
    {
        using OpenDirectory files = new();
        await config.WriteAsync(files.Path, Ports.Free());
        return await Tool.RunAsync(await DcpBinary.PathAsync(), ["check", "--ask", files["pooler.ini"]]);
    }
}
