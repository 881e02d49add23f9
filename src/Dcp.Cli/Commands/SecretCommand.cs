using System.CommandLine;
using System.Text;
using Dcp.Wire.Authentication;

namespace Dcp.Cli.Commands;

/// <summary><c>dcp secret</c>: creates a SCRAM-SHA-256 secret from a password, for auth_file and [web].</summary>
internal static class SecretCommand
{
    internal static Command Create()
    {
        Command command = new(
            "secret",
            "Hash the password on the first line of the input with SCRAM-SHA-256, for [web] and auth_file."
        );
        command.SetAction((_, cancellation) => RunAsync(cancellation));
        return command;
    }

    private static async Task<int> RunAsync(CancellationToken cancellation)
    {
        if (!Console.IsInputRedirected)
            await Console.Error.WriteAsync("password (it is shown while you type; a pipe hides it): ");
        var password = await Console.In.ReadLineAsync(cancellation);
        if (string.IsNullOrEmpty(password))
        {
            await Console.Error.WriteLineAsync("dcp: there is no password on the first line of the input");
            return ExitCode.BadInput;
        }

        Console.WriteLine(ScramVerifier.Create(Encoding.UTF8.GetBytes(password)));
        await Console.Error.WriteLineAsync(
            "dcp: in auth_file, this secret reaches a database only if the database has the same one. Set it there "
                + "with ALTER ROLE name PASSWORD 'SCRAM-SHA-256$...', or copy rolpassword from pg_authid instead."
        );
        return ExitCode.Done;
    }
}
