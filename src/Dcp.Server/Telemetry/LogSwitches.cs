namespace Dcp.Server.Telemetry;

/// <summary>The settings log_connections, log_disconnections and log_pooler_errors.</summary>
internal readonly record struct LogSwitches(bool LogsConnections, bool LogsDisconnections, bool LogsPoolerErrors);
