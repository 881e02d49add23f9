using Dcp.Cluster;

namespace Dcp.Lab.Drill;

/// <summary>
/// Sends one-line requests to another process and reads its one-line responses. Used by one task at a time.
/// </summary>
/// <param name="greetingLines">The number of lines that precede the first response.</param>
internal sealed class LineRpcClient(
    TextWriter requests,
    TextReader responses,
    TimeSpan timeout,
    TimeProvider clock,
    int greetingLines = 0
)
{
    private int _pendingLines = greetingLines;
    private Task<string?>? _pendingRead;

    /// <exception cref="ClusterException">The request timed out. A late response is not mistaken for the response to
    /// the next request.</exception>
    internal async Task<string> RequestAsync(string request)
    {
        try
        {
            await requests.WriteLineAsync(request);
            await requests.FlushAsync();
            _pendingLines++;
            while (true)
            {
                _pendingRead ??= responses.ReadLineAsync(CancellationToken.None).AsTask();
                var response = await _pendingRead.WaitAsync(timeout, clock)
                    ?? throw new ClusterException("the drill's client process exited");
                _pendingRead = null;
                if (--_pendingLines == 0)
                    return response;
            }
        }
        catch (TimeoutException e)
        {
            throw new ClusterException("the drill's client process is not responding", e);
        }
        catch (IOException e)
        {
            throw new ClusterException("the drill's client process exited", e);
        }
    }
}
