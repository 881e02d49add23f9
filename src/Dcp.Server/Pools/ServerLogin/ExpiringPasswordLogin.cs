using Dcp.Net;
using Dcp.Server.Config;
using Dcp.Server.Config.Secrets;
using Dcp.Wire;
using Dcp.Wire.Authentication;

namespace Dcp.Server.Pools;

/// <summary>
/// Logs in a server with an expiring password from its entry's password_command or password_file. On the
/// server's reactor.
/// </summary>
internal static class ExpiringPasswordLogin
{
    private static readonly BlockingCallRunner s_fileReadRunner = new("dcp-passwords", 4);

    /// <summary>Runs the login. Returns null on success.</summary>
    /// <param name="logIn">Connects and logs in with these credentials.</param>
    internal static async Task<ServerLoginFailure?> RunAsync(
        ServerConnection server,
        Target target,
        Func<ServerCredentials, Task<ServerLoginFailure?>> logIn
    )
    {
        var user = server.Pool.User.Name;
        var passwordTask = GetPasswordAsync(server.Pool.PoolSet, server.Pool.Database, user, target);
        var mayBeStale = passwordTask.IsCompleted || server.Pool.Database.Config.PasswordSource.File is not null;
        var result = await passwordTask;
        if (result.Password is not { } password)
        {
            var reason = $"no password for user \"{user}\": {result.ClientMessage}";
            return ServerLogin.Rejected(
                server,
                new PoolError(SqlState.ProtocolViolation, $"server login failed: {reason}"),
                $"no password: {result.LogMessage}"
            );
        }

        var failure = await logIn(ServerCredentials.FromPassword(user, password));
        if (!mayBeStale || failure is not { IsPasswordRejection: true })
            return failure;
        // The password may have been rotated early, so a new one is fetched.
        var retryResult = await GetPasswordAsync(
            server.Pool.PoolSet,
            server.Pool.Database,
            user,
            target,
            rejectedPassword: password
        );
        return retryResult.Password is { } newPassword && newPassword != password
            ? await logIn(ServerCredentials.FromPassword(user, newPassword))
            : failure;
    }

    /// <summary>Fetches a user's password from the entry's source.</summary>
    /// <param name="rejectedPassword">A password that the database has rejected; null if any will do.</param>
    internal static Task<PasswordResult> GetPasswordAsync(
        PoolSet pools,
        Database database,
        string user,
        Target target,
        string? rejectedPassword = null
    )
    {
        var entry = database.Config;
        var source = entry.PasswordSource;
        if (source.File is { } file)
            return UserFile.Resolve(file, user) is { } userFile
                ? s_fileReadRunner.RunAsync(() => ReadPasswordFile(userFile))
                : Task.FromResult(PasswordResult.Failed("the user name is not valid in a file name"));
        return CommandTemplate.Expand(source.Command!, target, entry, user) is { } arguments
            ? pools.Passwords.GetAsync(source, arguments, $"{database.Name}/{user}", rejectedPassword)
            : Task.FromResult(
                PasswordResult.Failed(
                    "the user or database name is not valid in password_command",
                    $"allowed characters are {CommandTemplate.NameRule}"
                )
            );
    }

    /// <summary>Reads a password_file. Blocks, so not on a reactor.</summary>
    internal static PasswordResult ReadPasswordFile(string file)
    {
        try
        {
            // Reading stops just beyond the maximum password length.
            using StreamReader reader = new(file);
            var buffer = new char[UserList.MaxSecretLength + 2];
            var password = new string(buffer, 0, reader.ReadBlock(buffer)).TrimEnd('\n', '\r');
            return password.Length is 0 or > UserList.MaxSecretLength || password.AsSpan().ContainsAny('\n', '\r', '\0')
                ? PasswordResult.Failed("password_file must contain one line with a password", file)
                : new PasswordResult(password);
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException)
        {
            return PasswordResult.Failed("password_file cannot be read", exception.Message);
        }
    }
}
