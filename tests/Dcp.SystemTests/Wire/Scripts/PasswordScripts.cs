using Dcp.SystemTests.Support;
using static Dcp.SystemTests.Wire.Send;

namespace Dcp.SystemTests.Wire.Scripts;

/// <summary>Logins by password: the authentication requests, and the responses to a wrong password.</summary>
internal static class PasswordScripts
{
    internal static IReadOnlyDictionary<string, WireScript> All { get; } =
        new Dictionary<string, WireScript>
        {
            ["a password in plain text"] = WithCorrectPassword(Users.Plain),
            ["a password as an md5 hash"] = WithCorrectPassword(Users.Md5),
            ["a password by SCRAM"] = WithCorrectPassword(Users.Scram),
            ["a wrong password in plain text"] = WithWrongPassword(Users.Plain),
            ["a wrong password as an md5 hash"] = WithWrongPassword(Users.Md5),
            ["a wrong password by SCRAM"] = WithWrongPassword(Users.Scram),
            ["a user that does not exist"] = WithWrongPassword("nobody_at_all"),
            ["a wrong password for a database that does not exist"] = WithWrongPassword(Users.Scram) with
            {
                Database = "nowhere",
            },
            ["the right password for a database that does not exist"] = WithCorrectPassword(Users.Scram) with
            {
                Database = "nowhere",
            },
            ["no password at all"] = WithWrongPassword(Users.Plain) with { AuthResponse = Message('p', "\0") },
            ["a password without its end"] = WithWrongPassword(Users.Plain) with
            {
                AuthResponse = Message('p', "open sesame"),
            },
            ["a hash that is none"] = WithWrongPassword(Users.Md5) with { AuthResponse = Message('p', "md5\0") },
            ["a mechanism that does not exist"] = WithWrongPassword(Users.Scram) with
            {
                AuthResponse = Message('p', "NONSENSE\0\0\0\0\0"),
            },
            ["a mechanism that needs TLS"] = WithWrongPassword(Users.Scram) with
            {
                AuthResponse = Message('p', "SCRAM-SHA-256-PLUS\0\0\0\0\u0004abcd"),
            },
            ["a first message that is none"] = WithWrongPassword(Users.Scram) with
            {
                AuthResponse = Message('p', "SCRAM-SHA-256\0\0\0\0\u0004abcd"),
            },
            ["a query in place of a password"] = WithWrongPassword(Users.Scram) with
            {
                AuthResponse = Query("select 1"),
            },
            ["a goodbye in place of a password"] = WithWrongPassword(Users.Scram) with { AuthResponse = Terminate },
        };

    private static WireScript WithCorrectPassword(string user) =>
        new([Query("select 1")]) { User = user, Password = Users.Password };

    private static WireScript WithWrongPassword(string user) => new() { User = user, Password = "wrong" };
}
