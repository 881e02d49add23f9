namespace Dcp.Workload.Workloads.Script;

/// <summary>Names of the built-in script arguments and variables.</summary>
internal static class ScriptArguments
{
    public const string Scale = "scale";
    public const string RandomSeed = "random_seed";

    /// <summary>Default seed of the hash functions.</summary>
    public const string DefaultSeed = "default_seed";

    /// <summary>The client's zero-based number. This is a variable, not an argument.</summary>
    public const string ClientId = "client_id";
}
