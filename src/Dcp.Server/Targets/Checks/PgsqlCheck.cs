using Dcp.Wire;

namespace Dcp.Server.Targets.Checks;

/// <summary>
/// Sends a startup packet, and succeeds if the target asks for a password or accepts the login instead of reporting an
/// error.
/// </summary>
internal static class PgsqlCheck
{
    private const int LongestMessage = 16 * 1024;

    internal static async Task<CheckResult> RunAsync(CheckCall call)
    {
        var (line, failure) = await CheckLine.OpenAsync(call);
        if (line is null)
            return failure!;
        using (line)
        {
            if (await CheckTls.OfferAsync(call, line) is { } refused)
                return refused;
            FrontendMessages.WriteStartupMessage(
                line.Connection,
                StartupCode.Protocol30,
                [new("user", call.Access.Credentials.User), new("database", call.Access.DbName)]
            );
            line.Connection.Flush();
            using MessageAssembler assembler = new(LongestMessage);
            for (var last = false; ; last = !await line.WaitAsync())
            {
                if (Next(call.Access, line, assembler) is { } result)
                    return result;
                if (last)
                    return line.Silence("L7");
            }
        }
    }

    private static CheckResult? Next(CheckAccess access, CheckLine line, MessageAssembler assembler)
    {
        var result = assembler.Next(line.Connection.Input, out var consumed, out var type, out var body);
        var judged = result switch
        {
            AssembleResult.NeedMore => null,
            AssembleResult.Message when (BackendCode)type == BackendCode.Authentication => CheckResult.Pass(
                "L7OK",
                "PostgreSQL server is ok"
            ),
            AssembleResult.Message when (BackendCode)type == BackendCode.ErrorResponse => access.Refused(
                ErrorFields.TryParse(body, out var error) ? error : null,
                error?.Message ?? "malformed error"
            ),
            _ => CheckResult.Fail("L7RSP", "not a PostgreSQL response"),
        };
        line.Connection.Consume(consumed);
        return judged;
    }
}
