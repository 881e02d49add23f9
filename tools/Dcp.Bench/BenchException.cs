using Dcp.Terminal;

namespace Dcp.Bench;

/// <summary>
/// A benchmark failed, for example because a pooler is missing or did not start. The message is shown to the user, and
/// the command exits with code 3.
/// </summary>
internal sealed class BenchException(string message) : ExternalFailureException(message);
