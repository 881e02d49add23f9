using Dcp.Client;

namespace Dcp.Server.Config;

/// <summary>Checks the URL of a database. Messages never quote any part of it, which could be the password.</summary>
internal static class DatabaseUrl
{
    internal const string ExpectedFormat = "postgresql://USER:PASSWORD@HOST:PORT/DATABASE";

    private const string EncodingHint = "in a password, encode / as %2F, ? as %3F, @ as %40 and % as %25";

    /// <summary>Null if the text is not a URL of a database; the reason is reported.</summary>
    internal static LibpqUrl? Parse(Variable variable, ProblemList problems)
    {
        var url = LibpqUrl.Parse(variable.Value.Trim());
        if (url is not null && url["host"] is null && url.Parameters.Remove("hostaddr", out var addresses))
            url.Parameters["host"] = addresses;
        if (FindError(url) is not { } error)
            return url;
        problems.Error(variable.At, $"{error}; expected {ExpectedFormat}");
        return null;
    }

    private static string? FindError(LibpqUrl? url)
    {
        if (url is not { IsPostgres: true })
            return "not a PostgreSQL URL";
        if (url.HasAtSignAfterHost)
            return $"the URL has an @ after its host: {EncodingHint}";
        if (url.Query.Any(pair => pair.Value is null || pair.Name.Length == 0 || !pair.Name.All(IsNameChar)))
            return $"the URL's parameters must be NAME=VALUE pairs: {EncodingHint}";
        if (url.Query.Contains(("sslmode", "")))
            return "the URL's sslmode is empty";
        if (url["port"]?.Split(',').All(port => ushort.TryParse(port, out var number) && number > 0) == false)
            return $"the URL's port is not a number from 1 to 65535: {EncodingHint}";
        if (url.Parameters.Values.Any(value => value.Any(char.IsControl)))
            return "the URL contains a control character";
        return url["host"] is null ? "the URL has no host (for a Unix socket, add ?host=/run/postgresql)" : null;

        static bool IsNameChar(char c) => char.IsAsciiLetterOrDigit(c) || c is '_' or '-' or '.';
    }
}
