using Dcp.Net;
using Dcp.Server.Admin;
using Dcp.Server.Config;
using Dcp.Server.Targets;

namespace Dcp.Server.Hosting;

/// <summary>The checks of <c>dcp check --ask</c>. They connect as the pooler does, so they run on a reactor.</summary>
internal static class DatabaseChecks
{
    internal static async Task<IEnumerable<ConfigProblem>> RunAsync(DcpConfig config, string file)
    {
        List<string> tlsProblems = [];
        if (ServerTls.Load(config.Pooler, tlsProblems) is not { } tls)
            return tlsProblems.Select(text => new ConfigProblem(ProblemSeverity.Error, file, 0, text));
        await using var transport = TransportFactory.Create(new() { Kind = TransportKind.Sockets, ReactorCount = 1 });
        var reactor = transport.Reactors[0];
        return await await ReactorCall.RunAsync(reactor, () => RunAsync(config, new DirectLogin(config, reactor, tls)));
    }

    private static async Task<IEnumerable<ConfigProblem>> RunAsync(DcpConfig config, DirectLogin login)
    {
        var loginProblems = await LoginCheck.CheckAsync(config, login);
        var failedEntries = loginProblems
            .Where(p => p.Severity == ProblemSeverity.Error)
            .Select(p => (p.File, p.Line))
            .ToHashSet();
        ConfigProblem[] otherProblems =
        [
            .. await ConnectionLimitCheck.CheckAsync(config, login),
            .. await ScramSecretCheck.CheckAsync(config, login),
            .. await RowSecurityCheck.CheckAsync(config, login),
        ];

        // The notes of an entry that has failed only repeat its error.
        return loginProblems.Concat(
            otherProblems.Where(p => p.Severity != ProblemSeverity.Note || !failedEntries.Contains((p.File, p.Line)))
        );
    }
}
