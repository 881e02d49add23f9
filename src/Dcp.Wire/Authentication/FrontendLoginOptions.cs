namespace Dcp.Wire.Authentication;

/// <summary>The settings that all logins to this pooler share. Immutable; any thread.</summary>
public sealed class FrontendLoginOptions
{
    public ScramSalts Salts { get; init; } = ScramSalts.CreateRandom();

    public ScramKeyCache KeyCache { get; init; } = new();

    /// <summary>The number of iterations for users without a stored SCRAM secret (<c>scram_iterations</c>).</summary>
    public int Iterations { get; init; } = ScramVerifier.DefaultIterations;
}
