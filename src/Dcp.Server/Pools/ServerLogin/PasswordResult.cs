namespace Dcp.Server.Pools;

/// <summary>A password that was asked for, or the reason why there is none.</summary>
/// <param name="Password">Null: there is none.</param>
/// <param name="ClientMessage">The error for clients. It contains no output of the program.</param>
/// <param name="LogMessage">The error for the log, with the first line of the program's standard error.</param>
internal sealed record PasswordResult(string? Password, string ClientMessage = "", string LogMessage = "")
{
    internal static PasswordResult Failed(string problem, string detail = "") =>
        new(null, problem, detail.Length > 0 ? $"{problem}: {detail}" : problem);
}
