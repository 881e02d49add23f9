using Dcp.Cluster;

namespace Dcp.Lab.Drill;

/// <summary>
/// Sends one-line requests to another process and reads its one-line responses. Used by one task at a time.
/// </summary>
/// <param name="greetings">The number of lines that precede the first response.</param>
internal sealed class LineDialogue(
    TextWriter questions,
    TextReader answers,
    TimeSpan limit,
    TimeProvider clock,
    int greetings = 0
)
{
    private int _owed = greetings;
    private Task<string?>? _next;

    /// <exception cref="ClusterException">The request timed out. A late response is not mistaken for the response to
    /// the next request.</exception>
    internal async Task<string> AskAsync(string question)
    {
        try
        {
            await questions.WriteLineAsync(question);
            await questions.FlushAsync();
            _owed++;
            while (true)
            {
                _next ??= answers.ReadLineAsync(CancellationToken.None).AsTask();
                var answer = await _next.WaitAsync(limit, clock)
                    ?? throw new ClusterException("the drill's client process exited");
                _next = null;
                if (--_owed == 0)
                    return answer;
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
