using Dcp.Client;
using Dcp.Server.Config;
using Dcp.Terminal;
using Dcp.Wire;

namespace Dcp.Cli.Admin;

/// <summary>Asks a console which program it belongs to. PgBouncer has the same default socket as dcp.</summary>
internal static class ConsoleProbe
{
    internal enum Result
    {
        Dcp,
        OtherProgram,

        /// <summary>The console does not trust this account. dcp trusts root and its own.</summary>
        NotOurs,

        /// <summary>The console has refused the login for a reason that dcp could have too.</summary>
        Unknown,
    }

    /// <exception cref="ExternalFailureException">The console does not respond.</exception>
    internal static async Task<Result> IdentifyAsync(SimpleQuerySettings login, CancellationToken cancellation)
    {
        try
        {
            using var client = await ConsoleLogin.ConnectAsync(login, cancellation);
            var version = await client.QueryAsync("SHOW VERSION", cancellation);
            return version.Rows is [[{ } text]] && text.Split(' ').Contains("dcp") ? Result.Dcp : Result.OtherProgram;
        }
        catch (ServerErrorException)
        {
            return Result.OtherProgram;
        }
        catch (ExternalFailureException e) when (e.InnerException is LoginRefusedException or ServerErrorException)
        {
            // PgBouncer gives nearly all its errors the code of a protocol violation.
            var isDenied =
                e.InnerException
                is LoginRefusedException
                    or ServerErrorException { SqlState: SqlState.ProtocolViolation or ['2', '8', ..] };
            return isDenied && login.User == DcpConfig.ConsoleDatabase ? Result.NotOurs : Result.Unknown;
        }
        catch (IOException e)
        {
            throw new ExternalFailureException($"lost the connection to {login.DisplayName}: {e.Message}", e);
        }
    }
}
