namespace Dcp.Server.Config;

/// <summary>The severity of a problem. Only an error prevents the use of a configuration.</summary>
public enum ProblemSeverity
{
    Note,
    Warning,

    /// <summary>
    /// Something is missing, but the rest works without it. This is an error when the file is checked, a warning when
    /// dcp starts, and an error there too with <c>strict = 1</c>.
    /// </summary>
    ErrorIfStrict,
    Error,
}
