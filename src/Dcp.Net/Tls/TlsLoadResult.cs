namespace Dcp.Net.Tls;

/// <summary>The result of loading files, or all problems, each with its file.</summary>
public sealed record TlsLoadResult<T>(T? Value, IReadOnlyList<string> Problems)
    where T : class;
