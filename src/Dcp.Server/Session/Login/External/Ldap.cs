using System.Formats.Asn1;
using System.Net.Sockets;
using System.Security.Authentication;
using System.Text;
using Dcp.Server.Config.Hba;

namespace Dcp.Server.Session;

/// <summary>
/// Lets a directory server check a password. The entry's name is made from the user's name (simple bind) or found by a
/// search (search and bind); then a bind with that name checks the password. Any thread; never blocks.
/// </summary>
internal static class Ldap
{
    /// <summary>Null if the password is correct. Otherwise the reason, for the log.</summary>
    /// <param name="timeout">Time limit for the whole check, in equal parts for each server; zero is none.</param>
    internal static async Task<string?> CheckAsync(
        string optionsText,
        string user,
        string password,
        TimeSpan timeout,
        TimeProvider clock
    )
    {
        if (LdapOptions.Parse(optionsText, out var error) is not { } options)
            return $"ldap: {error}";
        var serverTimeout = timeout > TimeSpan.Zero ? timeout / options.Servers.Count : Timeout.InfiniteTimeSpan;
        var reason = "ldap: no server responded";
        foreach (var server in options.Servers)
        {
            using CancellationTokenSource timeoutSource = new(serverTimeout, clock);
            try
            {
                await using var connection = await LdapConnection.OpenAsync(options, server, timeoutSource.Token);
                return await CheckOnServerAsync(connection, options, user, password, timeoutSource.Token);
            }
            catch (Exception exception)
                when (exception
                        is IOException
                            or UnauthorizedAccessException
                            or SocketException
                            or AuthenticationException
                            or AsnContentException
                )
            {
                reason = $"ldap: {server}: {exception.Message}";
            }
            catch (OperationCanceledException)
            {
                reason = $"ldap: {server} did not respond in time";
            }
        }

        return reason;
    }

    private static async Task<string?> CheckOnServerAsync(
        LdapConnection connection,
        LdapOptions options,
        string user,
        string password,
        CancellationToken cancellation
    )
    {
        var distinguishedName = options.Prefix + EscapeName(user) + options.Suffix;
        if (options.BaseDn is not null)
        {
            var result = await connection.BindAsync(options.BindDn, options.BindPassword, cancellation);
            if (result != LdapResult.Success)
                return $"ldap: could not bind for the search: result {(int)result}";
            switch (await connection.SearchAsync(options, options.GetFilter(user), cancellation))
            {
                case null:
                    return "ldap: invalid search filter";
                case [var foundDn]:
                    distinguishedName = foundDn;
                    break;
                case { Count: var count }:
                    return $"ldap: {(count == 0 ? "no entry" : "more than one entry")} for the user";
            }
        }

        return await connection.BindAsync(distinguishedName, password, cancellation) switch
        {
            LdapResult.Success => null,
            LdapResult.InvalidCredentials => "ldap: password does not match",
            var result => $"ldap: could not bind as the user: result {(int)result}",
        };
    }

    /// <summary>
    /// Escapes the characters that are not allowed in an entry's name, and a space at either end (RFC 4514, 2.4).
    /// </summary>
    internal static string EscapeName(string user)
    {
        StringBuilder escaped = new();
        for (var i = 0; i < user.Length; i++)
        {
            var c = user[i];
            if (
                c is ',' or '+' or '"' or '\\' or '<' or '>' or ';' or '=' or '#'
                || (c == ' ' && (i == 0 || i == user.Length - 1))
            )
                escaped.Append('\\');
            if (c == '\0')
                escaped.Append("\\00");
            else
                escaped.Append(c);
        }

        return escaped.ToString();
    }
}
