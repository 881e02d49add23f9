namespace Dcp.Tests.Admin;

/// <summary>
/// Tools read PgBouncer's console by position and by name: the columns are a contract, written down here in full.
/// </summary>
public sealed class ShowColumnsTests
{
    private const string SocketColumnList =
        "type user database replication state addr port:i local_addr local_port:i connect_time request_time wait:i wait_us:i close_needed:i "
        + "ptr link remote_pid:i tls application_name prepared_statements:i id:i";

    private const string BufferColumnList =
        " recv_pos:i pkt_pos:i pkt_remain:i send_pos:i send_remain:i pkt_avail:i send_avail:i";

    private const string DcpPoolColumnList =
        PoolColumnList
        + " pool_size:i cl_pinned:i sv_overflow:i sv_abandoned:i shedding:i cl_session:i"
        + " followers_served:q followers_wasted:q";
    private const string PoolColumnList =
        "database user cl_active:i cl_waiting:i cl_active_cancel_req:i cl_waiting_cancel_req:i sv_active:i sv_active_cancel:i "
        + "sv_being_canceled:i sv_idle:i sv_used:i sv_tested:i sv_login:i maxwait:i maxwait_us:i pool_mode load_balance_hosts";

    private const string ApplicationColumnList =
        "database user application pool_user clients:i servers:i transactions:q errors:q server_us:q xact_us:q wait_us:q waiting:i";

    private const string StatsColumnList =
        "database total_server_assignment_count:n total_xact_count:n total_query_count:n total_received:n total_sent:n total_xact_time:n "
        + "total_query_time:n total_wait_time:n total_client_parse_count:n total_server_parse_count:n total_bind_count:n "
        + "total_client_login_count:n avg_server_assignment_count:n avg_xact_count:n avg_query_count:n avg_recv:n avg_sent:n avg_xact_time:n avg_query_time:n "
        + "avg_wait_time:n avg_client_parse_count:n avg_server_parse_count:n avg_bind_count:n avg_client_login_count:n";

    [Theory]
    [InlineData("CLIENTS", SocketColumnList + " pinned")]
    [InlineData("SERVERS", SocketColumnList)]
    [InlineData("SOCKETS", SocketColumnList + BufferColumnList)]
    [InlineData("ACTIVE_SOCKETS", SocketColumnList + BufferColumnList)]
    [InlineData("POOLS", DcpPoolColumnList)]
    [InlineData(
        "POOL_SIZES",
        "database user pool_size:i best:i least:i most:i phase xact_rate elasticity pressure signals changes:q"
    )]
    [InlineData(
        "RETRIES",
        "database user retry_serialization:i retries:q recovered:q exhausted:q reruns:q retry_transactions:i transaction_reruns:q transactions_recovered:q transactions_given_up:q sessions_moved:q sessions_kept:q"
    )]
    [InlineData("PEER_POOLS", "peer_id:i cl_active_cancel_req:i cl_waiting_cancel_req:i sv_active_cancel:i sv_login:i")]
    [InlineData(
        "DATABASES",
        "name host port:i database force_user pool_size:i min_pool_size:i reserve_pool_size:i server_lifetime:i pool_mode load_balance_hosts "
            + "max_connections:i current_connections:i max_client_connections:i current_client_connections:i paused:i disabled:i"
    )]
    [InlineData("NODES", "node node_id:i state process:i version detail")]
    [InlineData("HISTOGRAMS", "database user what le_us:n count:q")]
    [InlineData(
        "STATEMENTS",
        "database user calls:q total_ms:n mean_ms:n max_ms:n wait_ms:n database_ms:n send_ms:n rows:q errors:q statement"
    )]
    [InlineData("STATE_COSTS", "database user transactions:q questions:q cleanings:q restores:q own_answers:q")]
    [InlineData("STATE_CAUSES", "database user questions:q cleanings:q statement reason")]
    [InlineData("APPLICATIONS", ApplicationColumnList)]
    [InlineData("BUDGET", "budget node total:i guaranteed:i held:i limit:i used:i demand:i state")]
    [InlineData("PEERS", "peer_id:i host port:i pool_size:i")]
    [InlineData(
        "USERS",
        "name pool_size reserve_pool_size pool_mode max_user_connections:i current_connections:i max_user_client_connections:i "
            + "current_client_connections:i"
    )]
    [InlineData("LISTS", "list items:i")]
    [InlineData("STATS", StatsColumnList)]
    [InlineData(
        "STATS_TOTALS",
        "database server_assignment_count:n xact_count:n query_count:n bytes_received:n bytes_sent:n xact_time:n query_time:n wait_time:n "
            + "client_parse_count:n server_parse_count:n bind_count:n client_login_count:n"
    )]
    [InlineData(
        "STATS_AVERAGES",
        "database server_assignment_count:n xact_count:n query_count:n bytes_received:n bytes_sent:n xact_time:n query_time:n wait_time:n "
            + "avg_client_parse_count:n avg_server_parse_count:n avg_bind_count:n avg_client_login_count:n"
    )]
    [InlineData("OLD_POOLS", "pid:i version database user clients:i servers:i sv_pooled:i sv_wanted:i stalled:i")]
    [InlineData("DCP_CLIENTS", SocketColumnList + " pinned")]
    [InlineData("DCP_POOLS", DcpPoolColumnList)]
    [InlineData(
        "DCP_STATS",
        "database total_server_assignment_count:n total_xact_count:n total_query_count:n total_received:n total_sent:n total_xact_time:n "
            + "total_query_time:n total_wait_time:n total_client_parse_count:n total_server_parse_count:n total_bind_count:n "
            + "avg_server_assignment_count:n avg_xact_count:n avg_query_count:n avg_recv:n avg_sent:n avg_xact_time:n avg_query_time:n "
            + "avg_wait_time:n avg_client_parse_count:n avg_server_parse_count:n avg_bind_count:n "
            + "total_client_login_count:n total_xact_server_time:n total_query_server_time:n "
            + "avg_client_login_count:n avg_xact_server_time:n avg_query_server_time:n"
    )]
    [InlineData("TOTALS", "name value:n")]
    [InlineData("CONFIG", "key value default changeable")]
    [InlineData("MEM", "name size:i used:i free:i memtotal:i")]
    [InlineData("STATE", "key value")]
    [InlineData("VERSION", "version")]
    [InlineData("DNS_HOSTS", "hostname ttl:q addrs")]
    [InlineData("DNS_ZONES", "zonename serial:q count:i")]
    public Task Each_SHOW_has_PgBouncer_s_columns_plus_dcp_s_own(string subject, string columns) =>
        AssertColumnsAsync("", subject, columns);

    /// <summary>The columns of PgBouncer 1.26. A reader with a fixed row type accepts no others.</summary>
    [Theory]
    [InlineData("CLIENTS", SocketColumnList)]
    [InlineData("SERVERS", SocketColumnList)]
    [InlineData("SOCKETS", SocketColumnList + BufferColumnList)]
    [InlineData("POOLS", PoolColumnList)]
    [InlineData("STATS", StatsColumnList)]
    [InlineData(
        "STATS_TOTALS",
        "database server_assignment_count:n xact_count:n query_count:n bytes_received:n bytes_sent:n xact_time:n query_time:n wait_time:n "
            + "client_parse_count:n server_parse_count:n bind_count:n client_login_count:n"
    )]
    [InlineData(
        "STATS_AVERAGES",
        "database server_assignment_count:n xact_count:n query_count:n bytes_received:n bytes_sent:n xact_time:n query_time:n wait_time:n "
            + "avg_client_parse_count:n avg_server_parse_count:n avg_bind_count:n avg_client_login_count:n"
    )]
    [InlineData("DCP_POOLS", DcpPoolColumnList)]
    public Task In_PgBouncer_mode_only_its_columns_are_shown(string subject, string columns) =>
        AssertColumnsAsync("console_columns = pgbouncer", subject, columns);

    private static async Task AssertColumnsAsync(string settings, string subject, string columns)
    {
        await using var harness = await PoolerHarness.StartAsync(
            $"track_statements = 1\nobserve_traffic = 1\n{settings}"
        );
        var reply = harness.Connect("watcher").Query($"show {subject.ToLowerInvariant()};");

        Assert.Equal(columns, string.Join(' ', reply.Columns));
        Assert.Equal("SHOW", reply.Tag);
        Assert.Equal($"T{new string('D', reply.Rows.Count)}CZ", reply.MessageTypes);
        Assert.All(reply.Rows, row => Assert.Equal(reply.Columns.Length, row.Length));
    }

    [Theory]
    [InlineData("dcp")]
    [InlineData("pgbouncer")]
    public async Task SHOW_TOTALS_has_a_row_for_each_metric(string columnSet)
    {
        await using var harness = await PoolerHarness.StartAsync($"console_columns = {columnSet}");
        string[] stats =
        [
            "server_assignment_count",
            "xact_count",
            "query_count",
            "client_bytes",
            "server_bytes",
            "xact_time",
            "query_time",
            "wait_time",
            "ps_client_parse_count",
            "ps_server_parse_count",
            "ps_bind_count",
            "client_login_count",
        ];

        Assert.Equal(
            stats.Select(stat => $"total_{stat}").Concat(stats.Select(stat => $"avg_{stat}")),
            harness.Connect().QueryShowColumn("TOTALS", "name")
        );
    }

    [Fact]
    public async Task SHOW_LISTS_has_a_row_for_each_list()
    {
        await using var harness = await PoolerHarness.StartAsync();

        Assert.Equal(
            [
                "databases",
                "users",
                "peers",
                "pools",
                "peer_pools",
                "free_clients",
                "used_clients",
                "login_clients",
                "free_servers",
                "used_servers",
                "dns_names",
                "dns_zones",
                "dns_queries",
                "dns_pending",
            ],
            harness.Connect().QueryShowColumn("LISTS", "list")
        );
    }
}
