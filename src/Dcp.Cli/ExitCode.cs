namespace Dcp.Cli;

/// <summary>The exit codes of all verbs.</summary>
internal static class ExitCode
{
    internal const int Success = 0;

    /// <summary>
    /// The input or configuration is invalid; stderr has the error, its position and the allowed values.
    /// </summary>
    internal const int BadInput = 1;

    /// <summary>The command line is wrong.</summary>
    internal const int BadUsage = 2;

    /// <summary>A required database, service or privilege has failed or is missing.</summary>
    internal const int ExternalFailure = 3;

    /// <summary>A check or drill has found a violation.</summary>
    internal const int Violation = 4;
}
