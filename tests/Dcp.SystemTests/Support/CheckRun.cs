namespace Dcp.SystemTests.Support;

/// <summary>Runs <c>dcp check --ask</c> on a configuration, without starting a pooler.</summary>
public static class CheckRun
{
    public static async Task<ToolResult> RunAsync(PoolerConfig config)
    {
        using SharedTempDirectory files = new();
        await config.WriteAsync(files.Path, Ports.Reserve());
        return await Tool.RunAsync(await DcpBinary.GetPathAsync(), ["check", "--ask", files["pooler.ini"]]);
    }
}
