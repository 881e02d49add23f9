namespace Dcp.Server.Admin.Shows;

/// <summary>All SHOW commands by their name.</summary>
internal static class ShowRegistry
{
    /// <summary>In the order of SHOW HELP.</summary>
    internal static IReadOnlyList<Show> All { get; } =
    [
        new ConfigShow(),
        new DatabasesShow(),
        new AddressesShow(),
        new PoolsShow("POOLS"),
        new PoolSizesShow(),
        new OldPoolsShow(),
        new ClientsShow("CLIENTS"),
        new ServersShow(),
        new UsersShow(),
        new VersionShow(),
        new PeersShow(),
        new PeerPoolsShow(),
        new FrontendsShow(),
        new TargetsShow(),
        new NodesShow(),
        new BudgetShow(),
        new FingerprintShow(),
        new HostsShow(),
        new RetriesShow(),
        new ReadsShow(),
        new LatenciesShow(),
        new StatementsShow(),
        new StateCostsShow(),
        new StateCausesShow(),
        new ApplicationsShow(),
        new AdviceShow(),
        new AdviceStateShow(),
        new HistogramsShow(),
        new ClosesShow(),
        new SocketsShow("SOCKETS", onlyActive: false),
        new SocketsShow("ACTIVE_SOCKETS", onlyActive: true),
        new ListsShow(),
        new MemShow(),
        new StateShow(),
        new ProblemsShow(),
        new HoldersShow(),
        new DnsHostsShow(),
        new DnsZonesShow(),
        new StatsShow("STATS", StatsShow.TotalsAndAverages),
        new StatsShow("STATS_TOTALS", StatsShow.Totals),
        new StatsShow("STATS_AVERAGES", StatsShow.Averages),
        new TotalsShow(),
        new PoolsShow("DCP_POOLS"),
        new ClientsShow("DCP_CLIENTS"),
        new StatsShow("DCP_STATS", StatsShow.Extended, alwaysAsPgBouncer: true),
        new DcpConfigShow(),
    ];

    /// <summary>
    /// PgBouncer's variants of the commands to which dcp adds a last column. This list does not grow, because new
    /// values get a SHOW command of their own.
    /// </summary>
    private static readonly Show[] s_pgBouncerShows =
    [
        new PoolsShow("POOLS", asPgBouncer: true),
        new ClientsShow("CLIENTS", asPgBouncer: true),
    ];

    private static readonly Dictionary<string, Show> s_byName = All.ToDictionary(
        show => show.Name,
        StringComparer.OrdinalIgnoreCase
    );

    /// <param name="asPgBouncer">Use PgBouncer's columns where they differ.</param>
    internal static Show? Find(string name, bool asPgBouncer)
    {
        var show = s_byName.GetValueOrDefault(name);
        return asPgBouncer && show is not null
            ? s_pgBouncerShows.FirstOrDefault(pgBouncerShow => pgBouncerShow.Name == show.Name) ?? show
            : show;
    }
}
