using Dcp.Server.Config;

namespace Dcp.Server.Telemetry;

/// <content>The outputs to which the lines are written.</content>
internal sealed partial class PoolerLog
{
    private readonly ILogOutput? _output = logger as ILogOutput;

    /// <summary>The problems on this host.</summary>
    internal Problems Problems { get; } = (logger as ILogOutput)?.Problems ?? new Problems(TimeProvider.System);

    /// <summary>Lists a lasting state as a problem, and logs it when it begins.</summary>
    internal void SetProblem(Problem problem)
    {
        if (Problems.Set(problem))
            Log(problem);
    }

    /// <summary>Lists occurrences of an event as a problem, and logs the first.</summary>
    internal void AddProblem(Problem problem, int count = 1)
    {
        if (Problems.Add(problem, count))
            Log(problem);
    }

    /// <inheritdoc cref="ILogOutput.Reopen"/>
    internal void Reopen() => _output?.Reopen();

    /// <inheritdoc cref="ILogOutput.Configure"/>
    internal void Configure(PoolerSettings before, PoolerSettings after) => _output?.Configure(before, after);

    private void Log(Problem problem)
    {
        if (problem.Severity == Severity.Info)
            Note(problem.Text);
        else
            Warn(problem.Text);
    }
}
