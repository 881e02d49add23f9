using Dcp.Net;

namespace Dcp.Server.Telemetry;

/// <summary>
/// Reports a saturated reactor. <see cref="LoopDelay"/> does not notice one, because its turns are short and its timers
/// are punctual. On the reactor.
/// </summary>
internal sealed class LoopLoad(Reactor reactor, int reactorCount, PoolerLog log)
{
    /// <summary>Less than a whole core, because interrupts and garbage collections take a part of it.</summary>
    private const double SaturatedShare = 0.85;

    private static readonly TimeSpan s_interval = TimeSpan.FromMinutes(1);

    internal void Start()
    {
        var (startedAt, cpuTime) = (reactor.Now, reactor.ReadCpuTime());
        reactor.Schedule(s_interval, () =>
        {
            Record((reactor.ReadCpuTime() - cpuTime) / reactor.Elapsed(startedAt, reactor.Now));
            Start();
        });
    }

    /// <param name="share">The share of one core that the reactor has used in the last minute.</param>
    internal void Record(double share)
    {
        var subject = $"load of event loop {reactor.Index}";
        if (share < SaturatedShare)
        {
            log.Problems.Resolve(ProblemKind.Delay, subject);
            return;
        }

        log.SetProblem(
            new Problem(ProblemKind.Delay, Severity.Warning, subject)
            {
                Summary = $"Event loop {reactor.Index} is saturated: it used {100 * share:0} % of a core for a minute.",
                Remedy =
                    $"If the host has idle cores, set reactors to more than {reactorCount} and restart dcp. "
                    + "Otherwise add an instance.",
            }
        );
    }
}
