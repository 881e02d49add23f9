namespace Dcp.Cluster.Agents;

/// <summary>
/// Distinguishes a frozen dcp from a busy one, while a response is overdue. A busy dcp has threads that wait for a
/// processor or a disk. If all its threads sleep at every check, it is frozen.
/// </summary>
internal sealed class HangDetector
{
    internal static readonly TimeSpan SampleInterval = TimeSpan.FromMilliseconds(100);

    // A single check may happen between two steps of a working dcp.
    private const int MaxAsleepSamples = 10;
    private const int MaxStoppedSamples = 3;

    private int _asleepSamples;
    private int _stoppedSamples;

    /// <summary>
    /// Adds the states of all of dcp's threads, one letter each (proc_pid_stat(5)). True if dcp is frozen.
    /// </summary>
    internal bool AddSample(string threadStates)
    {
        _stoppedSamples = threadStates.Length > 0 && threadStates.All(state => state == 'T') ? _stoppedSamples + 1 : 0;

        // A process stopped by a debugger (t) is different, because it will continue.
        _asleepSamples = threadStates.All(state => state is 'S' or 'T' or 'Z') ? _asleepSamples + 1 : 0;
        return _stoppedSamples >= MaxStoppedSamples || _asleepSamples >= MaxAsleepSamples;
    }
}
