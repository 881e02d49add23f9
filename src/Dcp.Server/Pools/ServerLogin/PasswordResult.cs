namespace Dcp.Server.Pools;

/// <summary>A password that was asked for, or the reason why there is none.</summary>
/// <param name="Password">Null: there is none.</param>
/// <param name="Problem">For clients: it has nothing that a program has said.</param>
/// <param name="Detail">For the log: the same, with the first line that the program has complained with.</param>
internal sealed record PasswordResult(string? Password, string Problem = "", string Detail = "")
{
    internal static PasswordResult Failed(string problem, string detail = "") =>
        new(null, problem, detail.Length > 0 ? $"{problem}: {detail}" : problem);
}
