namespace Dcp.Workload.Workloads.Script;

/// <summary>An error in a script. The caller adds the location.</summary>
internal sealed class ScriptException(string message, Exception? inner = null) : Exception(message, inner);
