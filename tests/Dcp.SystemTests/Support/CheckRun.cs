namespace Dcp.SystemTests.Support;

/// <summary>Runs <c>dcp check --ask</c> on a configuration that no pooler has to accept.</summary>
public static class CheckRun
{
    public static async Task<ToolResult> RunAsync(PoolerConfig config)
    {
        using SharedTempDirectory files = new();
        await config.WriteAsync(files.Path, Ports.Reserve());
        return await Tool.RunAsync(await DcpBinary.PathAsync(), ["check", "--ask", files["pooler.ini"]]);
    }
}
