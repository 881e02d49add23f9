namespace Dcp.Tests.Simulation.Scripted;

/// <summary>A fault that one statement or login meets.</summary>
internal abstract record ScriptedFault
{
    /// <summary>Stands for a login in <see cref="ScriptedDatabase.GetFault"/>.</summary>
    internal const string LoginText = "login";

    /// <summary>The statement fails, and has no effect.</summary>
    internal sealed record Failure(string SqlState) : ScriptedFault;

    /// <summary>The connection breaks without an error.</summary>
    internal sealed record Cut : ScriptedFault;

    /// <summary>The statement runs only after this time.</summary>
    internal sealed record Hang(TimeSpan Duration) : ScriptedFault;
}
