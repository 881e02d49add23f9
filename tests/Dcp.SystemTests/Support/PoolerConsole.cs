using System.Net;
using System.Net.Sockets;
using Dcp.Client;

namespace Dcp.SystemTests.Support;

/// <summary>
/// Queries a pooler's console and formats the response as psql does: no headings, columns separated by <c>|</c>. Tests
/// query it thousands of times, and starting psql takes longer than the response.
/// </summary>
internal static class PoolerConsole
{
    internal static async Task<ToolResult> QueryAsync(EndPoint endPoint, string command)
    {
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(TestContext.Current.CancellationToken);
        timeout.CancelAfter(Tool.DefaultTimeout);
        SimpleQuerySettings settings = new(endPoint, Users.Admin, "pgbouncer", Users.Password, "psql");
        try
        {
            using var client = await SimpleQueryClient.ConnectAsync(settings, timeout.Token);
            var response = await client.QueryAsync(command, timeout.Token);
            return new ToolResult(
                command,
                0,
                string.Concat(response.Rows.Select(row => $"{string.Join('|', row)}\n")),
                string.Concat(response.Notices.Select(notice => $"{notice.Severity}:  {notice.Message}\n"))
            );
        }
        catch (ServerErrorException e)
        {
            return new ToolResult(command, 1, "", $"{e.Severity}:  {e.Message}\n");
        }
        catch (Exception e) when (e is IOException or SocketException)
        {
            return new ToolResult(command, 2, "", $"{e.Message}\n");
        }
    }
}
