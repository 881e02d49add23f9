namespace Dcp.Server.Takeover;

/// <summary>The commands that a new process gives an old one.</summary>
internal interface IOldProcessConsole
{
    /// <summary>Runs a command, and returns its rows.</summary>
    /// <exception cref="IOException">The process refuses the command, or has closed the connection.</exception>
    Task<List<Dictionary<string, string>>> RunAsync(string command);

    /// <summary>Runs a command. False if the process refuses it.</summary>
    /// <exception cref="IOException">The process has closed the connection.</exception>
    Task<bool> TryRunAsync(string command);
}
