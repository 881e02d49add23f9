namespace Dcp.Server.Targets;

/// <summary>The major version of PostgreSQL that a host reports. CockroachDB reports one too.</summary>
internal static class ServerVersion
{
    /// <summary>The first version with transaction_timeout. Older ones reject the name.</summary>
    internal const int TransactionTimeout = 17;

    /// <summary>The first version in which a pipeline's second command begins an implicit transaction block.</summary>
    internal const int ImplicitPipelineBlocks = 18;

    /// <summary>0 if the host has reported none.</summary>
    internal static int GetMajor(IEnumerable<KeyValuePair<string, string>> loginParameters) =>
        ParseMajor(loginParameters.FirstOrDefault(parameter => parameter.Key == "server_version").Value);

    /// <summary>Parses server_version: <c>14.23 (Debian ...)</c>, <c>19beta2</c>, <c>20devel</c>.</summary>
    internal static int ParseMajor(ReadOnlySpan<char> text)
    {
        var end = text.IndexOfAnyExceptInRange('0', '9');
        return int.TryParse(end < 0 ? text : text[..end], out var version) ? version : 0;
    }
}
