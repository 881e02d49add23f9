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
            "Hash a password. Reads the first line of stdin and prints a SCRAM secret for [web] or auth_file."
        );
        command.SetAction((_, cancellation) => RunAsync(cancellation));
        return command;
    }

    private static async Task<int> RunAsync(CancellationToken cancellation)
    {
        if (!Console.IsInputRedirected)
            Console.Error.Write("Password (visible as you type; use a pipe to hide it): ");
        var password = await Console.In.ReadLineAsync(cancellation);
        if (string.IsNullOrEmpty(password))
        {
            Console.Error.WriteLine("dcp: expected a password on the first line of stdin");
            return ExitCode.BadInput;
        }

        Console.WriteLine(ScramVerifier.Create(Encoding.UTF8.GetBytes(password)));
        Console.Error.WriteLine(
            "dcp: dcp can log in to a database with this secret only if the database stores the same one. Set it there "
                + "with ALTER ROLE name PASSWORD 'SCRAM-SHA-256$...', or copy rolpassword from pg_authid instead."
        );
        return ExitCode.Success;
    }
}
