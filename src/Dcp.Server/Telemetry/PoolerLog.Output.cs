using Dcp.Server.Config;

namespace Dcp.Server.Telemetry;

/// <content>The outputs to which the lines are written.</content>
internal sealed partial class PoolerLog
{
    private readonly ILogOutput? _output = logger as ILogOutput;

    /// <summary>The problems on this host.</summary>
    internal Problems Problems { get; } = (logger as ILogOutput)?.Problems ?? new Problems(TimeProvider.System);

    /// <inheritdoc cref="ILogOutput.Reopen"/>
    internal void Reopen() => _output?.Reopen();

    /// <inheritdoc cref="ILogOutput.Configure"/>
    internal void Configure(PoolerSettings before, PoolerSettings after) => _output?.Configure(before, after);
}
