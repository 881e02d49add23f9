using System.Collections.Concurrent;
using System.Formats.Asn1;
using System.Net;
using System.Net.Sockets;
using System.Security.Authentication;
using System.Text;
using Dcp.Server.Config.Hba;
using Dcp.Server.Pools;
using Dcp.Server.Targets;

namespace Dcp.Server.Session;

/// <summary>
/// Lets a directory server check a password. The entry's name is made from the user's name (simple bind) or found by a
/// search (search and bind); then a bind with that name checks the password. Several servers may race for the
/// connection, but only one at a time gets the password, because directories count wrong ones and may ask for a second
/// factor. Used once, on any thread; never blocks.
/// </summary>
internal sealed class LdapCheck(LdapOptions options, string user, string password, TimeProvider clock)
{
    private const string NoResponse = "no response";

    /// <summary>The time that a server has to respond before the next one is tried too.</summary>
    internal static readonly TimeSpan HeadStart = TimeSpan.FromSeconds(2);

    /// <summary>A canceled step that has waited for less, as the loser of a close race, says nothing.</summary>
    private static readonly TimeSpan s_minSilence = HeadStart * 0.9;

    /// <summary>The error of each name and address that has failed. They are not tried again.</summary>
    private readonly ConcurrentDictionary<string, string> _errorsByServer = new();

    /// <summary>The names and addresses for which the check has waited in vain.</summary>
    private readonly ConcurrentDictionary<string, bool> _silentServers = new();

    /// <summary>Later failures happen only to users that exist.</summary>
    private bool _hasFoundUser;

    /// <summary>The present server has the user's password, and has not responded to it.</summary>
    private bool _isCheckingPassword;

    internal IEnumerable<string> SilentServers => _silentServers.Keys;

    /// <param name="timeout">Time limit for the whole check; zero is none.</param>
    /// <exception cref="OperationCanceledException">It was canceled before there was anything to report.</exception>
    internal async Task<PasswordVerdict> RunAsync(TimeSpan timeout, CancellationToken cancellation)
    {
        using var deadline = CreateDeadline(timeout);
        using var end = CancellationTokenSource.CreateLinkedTokenSource(cancellation, deadline.Token);
        while (await RaceAsync(options.Servers, ConnectToNameAsync, end.Token) is { } connection)
        {
            await using (connection)
            {
                // A server that falls silent leaves the others their share of the time.
                using var share = CreateDeadline(timeout / options.Servers.Count);
                using var shareEnd = CancellationTokenSource.CreateLinkedTokenSource(end.Token, share.Token);
                var verdict = await TryAsync(
                    connection.Name,
                    () => AuthenticateAsync(connection, shareEnd.Token),
                    shareEnd.Token
                );
                if (verdict is not null)
                    return verdict;

                // The directory may be waiting for this user's second factor.
                if (_isCheckingPassword && cancellation.IsCancellationRequested)
                    return _silentServers.TryRemove(connection.Name, out _)
                        ? new(VerdictKind.Unverifiable, $"ldap: {connection.Name}: {NoResponse} to the user's password")
                        : throw new OperationCanceledException(cancellation);
                _isCheckingPassword = false;
                if (!end.IsCancellationRequested)
                    _errorsByServer.TryAdd(connection.Name, NoResponse);
            }
        }

        foreach (var server in SilentServers)
            _errorsByServer.TryAdd(server, NoResponse);
        if (_errorsByServer.IsEmpty)
            cancellation.ThrowIfCancellationRequested();
        var errors = _errorsByServer.Select(pair => $"{pair.Key}: {pair.Value}").Order().DefaultIfEmpty(NoResponse);
        return new(
            _hasFoundUser ? VerdictKind.Unverifiable : VerdictKind.Unavailable,
            $"ldap: {string.Join("; ", errors)}"
        );
    }

    private CancellationTokenSource CreateDeadline(TimeSpan timeout) =>
        new(timeout > TimeSpan.Zero ? timeout : Timeout.InfiniteTimeSpan, clock);

    private Task<LdapConnection?> RaceAsync<T>(
        IReadOnlyList<T> candidates,
        Func<T, CancellationToken, Task<LdapConnection?>> connect,
        CancellationToken cancellation
    ) => ConnectionRace.RunAsync(candidates, connect, HeadStart, clock, cancellation);

    private async Task<LdapConnection?> ConnectToNameAsync(string name, CancellationToken cancellation)
    {
        var addresses = IPAddress.TryParse(name, out var literal)
            ? [literal]
            : await TryAsync(name, () => NameLookup.GetAddressesAsync(name).WaitAsync(cancellation), cancellation);
        return await RaceAsync(addresses ?? [], ConnectToAddressAsync, cancellation);

        Task<LdapConnection?> ConnectToAddressAsync(IPAddress address, CancellationToken raceEnd)
        {
            IPEndPoint endPoint = new(address, options.Port);
            return TryAsync(
                LdapConnection.GetName(name, endPoint),
                () => LdapConnection.OpenAsync(options, name, endPoint, raceEnd),
                raceEnd
            );
        }
    }

    /// <summary>Runs a step with a server. Null if it fails, is canceled, or the server has failed before.</summary>
    private async Task<T?> TryAsync<T>(string server, Func<Task<T>> step, CancellationToken cancellation)
        where T : class
    {
        if (_errorsByServer.ContainsKey(server))
            return null;
        var startedAt = clock.GetTimestamp();
        try
        {
            return await step();
        }
        catch (Exception exception)
            when (exception
                    is OperationCanceledException
                        or IOException
                        or UnauthorizedAccessException
                        or SocketException
                        or AuthenticationException
                        or AsnContentException
            )
        {
            if (!cancellation.IsCancellationRequested)
                _errorsByServer[server] = Describe(exception);
            else if (clock.GetElapsedTime(startedAt) >= s_minSilence)
                _silentServers[server] = true;
            return null;
        }
    }

    /// <summary>The message of a failed TLS handshake often only refers to the inner exception.</summary>
    private static string Describe(Exception exception) =>
        (exception is AuthenticationException ? exception.GetBaseException() : exception).Message.TrimEnd('.');

    private async Task<PasswordVerdict> AuthenticateAsync(LdapConnection connection, CancellationToken cancellation)
    {
        var distinguishedName = options.Prefix + EscapeName(user) + options.Suffix;
        if (options.BaseDn is not null)
        {
            switch (await connection.SearchAsync(options, options.GetFilter(user), cancellation))
            {
                case null:
                    return new(VerdictKind.Rejected, "ldap: invalid search filter");
                case []:
                    return new(VerdictKind.Rejected, "ldap: no entry for the user");
                case [var foundDn]:
                    distinguishedName = foundDn;
                    _hasFoundUser = true;
                    break;
                default:
                    return new(VerdictKind.Rejected, "ldap: more than one entry for the user");
            }
        }

        _isCheckingPassword = true;
        var result = await connection.BindAsync(distinguishedName, password, cancellation);
        return result.Code switch
        {
            LdapResultCode.Success => PasswordVerdict.Accepted,
            LdapResultCode.Busy or LdapResultCode.Unavailable => throw new IOException($"could not bind: {result}"),
            _ => new(VerdictKind.Rejected, $"ldap: could not bind as the user: {result}"),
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
