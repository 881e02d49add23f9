using System.Text;

namespace Dcp.Bench.Growth;

/// <summary>Times <c>dcp check</c> and RELOAD with many databases and an equal number of users.</summary>
internal sealed class ConfigCase(int size) : IGrowthCase
{
    private const string AdminUser = "admin";

    public IReadOnlyList<string> MetricNames { get; } =
    ["databases and users: dcp check", "databases and users: RELOAD"];

    public int BaseSize => size;

    public async Task<double[]> MeasureAsync(int size, CancellationToken cancellation)
    {
        StringBuilder entries = new("[databases]\n");
        StringBuilder authFile = new($"\"{AdminUser}\" \"\"\n");
        for (var i = 0; i < size; i++)
            entries.Append($"app{i} = host=127.0.0.1 port=1 pool_size=5\n");
        entries.Append("[users]\n");
        for (var i = 0; i < size; i++)
        {
            entries.Append($"user{i} = pool_size=5\n");
            authFile.Append($"\"user{i}\" \"secret{i}\"\n");
        }

        var program = GrowthPooler.Configure(entries.ToString(), AdminUser, authFile.ToString());
        var checkMs = await BestTime.MeasureCommandAsync(
            program with
            {
                Command = [DcpExecutable.Placeholder, "check", program.Command[^1]],
            },
            cancellation
        );
        await using var pooler = await GrowthPooler.StartAsync(program, AdminUser, cancellation);
        using var console = await pooler.ConnectAsync("pgbouncer", cancellation);
        return [checkMs, await BestTime.MeasureBestAsync(() => console.QueryAsync("RELOAD", cancellation))];
    }
}
