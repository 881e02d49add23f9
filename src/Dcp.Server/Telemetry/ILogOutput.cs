using Dcp.Server.Config;

namespace Dcp.Server.Telemetry;

/// <summary>Additional functions of a logger that writes to files.</summary>
internal interface ILogOutput
{
    /// <summary>The process's problem list, to which the logger reports lost lines.</summary>
    Problems Problems { get; }

    /// <summary>
    /// Opens the log's file again, because it may have been moved. The old one is used until that succeeds.
    /// </summary>
    void Reopen();

    /// <summary>Applies the log's level and destinations, which SET and RELOAD may change.</summary>
    void Configure(PoolerSettings oldSettings, PoolerSettings newSettings);
}
