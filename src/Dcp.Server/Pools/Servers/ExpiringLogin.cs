using Dcp.Net;
using Dcp.Server.Config;
using Dcp.Server.Config.Secrets;
using Dcp.Wire;
using Dcp.Wire.Authentication;

namespace Dcp.Server.Pools;

/// <summary>
/// The login of a server whose password expires: password_command or password_file of its entry gives it. On the
/// server's reactor.
/// </summary>
internal static class ExpiringLogin
{
    private static readonly OwnThread s_files = new("dcp-passwords", 4);

    /// <summary>Null: the server can be used.</summary>
    /// <param name="logIn">Connects and logs in with these credentials.</param>
    internal static async Task<LoginFailed?> RunAsync(
        ServerConnection server,
        Target target,
        Func<ServerCredentials, Task<LoginFailed?>> logIn
    )
    {
        var user = server.Pool.User.Name;
        var asked = AskAsync(server.Pool.Set, server.Pool.Database, user, target);
        var isKept = asked.IsCompleted || server.Pool.Database.Config.PasswordSource.File is not null;
        var answer = await asked;
        if (answer.Password is not { } password)
        {
            var reason = $"no password for user \"{user}\": {answer.Problem}";
            return ServerLogin.Refused(
                server,
                new PoolError(SqlState.ProtocolViolation, $"server login failed: {reason}"),
                $"no password: {answer.Detail}"
            );
        }

        var failure = await logIn(ServerCredentials.FromPassword(user, password));
        if (!isKept || !IsOfPassword(failure))
            return failure;
        // It was changed before its time: there may be a new one already.
        var next = await AskAsync(server.Pool.Set, server.Pool.Database, user, target, refused: password);
        return next.Password is { } other && other != password
            ? await logIn(ServerCredentials.FromPassword(user, other))
            : failure;
    }

    /// <summary>Services that check a password elsewhere (by PAM) refuse it with the second of the two.</summary>
    private static bool IsOfPassword(LoginFailed? failure) =>
        failure is { Refused: true, Error.SqlState: SqlState.InvalidPassword or SqlState.InvalidAuthorization };

    /// <summary>Fetches a user's password from the entry's source.</summary>
    /// <param name="refused">A password that the database has refused; null if any will do.</param>
    internal static Task<PasswordAnswer> AskAsync(
        PoolSet pools,
        Database database,
        string user,
        Target target,
        string? refused = null
    )
    {
        var entry = database.Config;
        var source = entry.PasswordSource;
        if (source.File is { } file)
            return UserFile.Of(file, user) is { } own
                ? s_files.RunAsync(() => Read(own))
                : Task.FromResult(PasswordAnswer.Failed("the user name is not valid in a file name"));
        return CommandWords.Fill(source.Command!, target, entry.DbName, user) is { } words
            ? pools.Passwords.GetAsync(source, words, $"{database.Name}/{user}", refused)
            : Task.FromResult(
                PasswordAnswer.Failed(
                    "the user name is not valid in password_command",
                    $"allowed characters are {CommandWords.AllowedInUser}"
                )
            );
    }

    /// <summary>Reads a password_file. Blocks, so not on a reactor.</summary>
    internal static PasswordAnswer Read(string file)
    {
        try
        {
            // What is longer than any password is not read to its end.
            using StreamReader reader = new(file);
            var text = new char[UserList.LongestSecret + 2];
            var password = new string(text, 0, reader.ReadBlock(text)).TrimEnd('\n', '\r');
            return password.Length is 0 or > UserList.LongestSecret || password.AsSpan().ContainsAny('\n', '\r', '\0')
                ? PasswordAnswer.Failed("password_file must contain one line with a password", file)
                : new PasswordAnswer(password);
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException)
        {
            return PasswordAnswer.Failed("password_file cannot be read", exception.Message);
        }
    }
}
