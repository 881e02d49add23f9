using Dcp.Wire;

namespace Dcp.Server.Targets.HealthChecks;

/// <summary>
/// Sends a startup packet, and succeeds if the target asks for a password or accepts the login instead of reporting an
/// error.
/// </summary>
internal static class PgsqlCheck
{
    private const int MaxMessageLength = 16 * 1024;

    internal static async Task<CheckResult> RunAsync(CheckRequest request)
    {
        var (checkConnection, failure) = await CheckConnection.OpenAsync(request);
        if (checkConnection is null)
            return failure!;
        using (checkConnection)
        {
            if (await CheckTls.NegotiateAsync(request, checkConnection) is { } tlsFailure)
                return tlsFailure;
            FrontendMessages.WriteStartupMessage(
                checkConnection.Connection,
                StartupCode.Protocol30,
                [new("user", request.Login.Credentials.User), new("database", request.Login.DbName)]
            );
            checkConnection.Connection.Flush();
            using MessageAssembler assembler = new(MaxMessageLength);
            for (var isLastRead = false; ; isLastRead = !await checkConnection.WaitAsync())
            {
                if (ReadResult(request.Login, checkConnection, assembler) is { } result)
                    return result;
                if (isLastRead)
                    return checkConnection.NoResponseFailure("L7");
            }
        }
    }

    private static CheckResult? ReadResult(
        HealthCheckLogin checkLogin,
        CheckConnection checkConnection,
        MessageAssembler assembler
    )
    {
        var assembleResult = assembler.Next(
            checkConnection.Connection.Input,
            out var consumed,
            out var type,
            out var body
        );
        var checkResult = assembleResult switch
        {
            AssembleResult.NeedMore => null,
            AssembleResult.Message when (BackendCode)type == BackendCode.Authentication => CheckResult.Pass(
                "L7OK",
                "PostgreSQL server is ok"
            ),
            AssembleResult.Message when (BackendCode)type == BackendCode.ErrorResponse => checkLogin.ToRejectedResult(
                ErrorFields.TryParse(body, out var error) ? error : null,
                error?.Message ?? "malformed error"
            ),
            _ => CheckResult.Fail("L7RSP", "not a PostgreSQL response"),
        };
        checkConnection.Connection.Consume(consumed);
        return checkResult;
    }
}
