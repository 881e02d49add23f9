using Dcp.Cli.Top;

namespace Dcp.Tests.Admin;

public sealed class TopScreenTests
{
    private const string PoolColumnList =
        "database,user,cl_active,cl_waiting,sv_active,sv_idle,sv_used,sv_login,maxwait,maxwait_us,pool_mode,pool_size";

    [Fact]
    public void Rates_and_quantiles_cover_the_interval_between_two_samples()
    {
        var screen = Render(
            new TopScreen(
                CreateSample(
                    ("HISTOGRAMS", "database,user,what,le_us,count", ["app,u,total,1000,900", "app,u,server,1000,900"]),
                    ("POOLS", PoolColumnList, ["app,u,4,0,2,1,0,0,0,0,transaction,10"])
                ),
                CreateSample(
                    (
                        "HISTOGRAMS",
                        "database,user,what,le_us,count",
                        ["app,u,total,1000,900", "app,u,total,4000,98", "app,u,total,16000,2", "app,u,server,1000,1100"]
                    ),
                    ("POOLS", PoolColumnList, ["app,u,4,3,2,1,0,0,2,500000,transaction,10"])
                ),
                elapsedSeconds: 2
            )
        );

        Assert.Contains(
            "app   u           7        3     2.5s       2     1    10    50        100          0      0  transaction",
            screen,
            StringComparison.Ordinal
        );
        Assert.Matches(@"app +u +- +- +1\.0ms +1\.0ms +4\.0ms +16ms +- +-\n", screen);
        Assert.DoesNotContain(new string(' ', 30), screen, StringComparison.Ordinal);
    }

    [Fact]
    public void Three_problems_are_shown_and_past_ones_are_omitted()
    {
        var screen = Render(
            new TopScreen(
                null,
                CreateSample(
                    (
                        "PROBLEMS",
                        "kind,until,severity,text",
                        [
                            "log,,critical,disk full",
                            "dns,now,warning,b",
                            .. "cdef".Select(text => $"dns,,warning,{text}"),
                        ]
                    )
                ),
                0
            )
        );

        Assert.Contains("disk full\nc\nd\n2 more: SHOW PROBLEMS\n", screen, StringComparison.Ordinal);
    }

    [Fact]
    public void The_statements_that_took_most_time_are_listed_with_their_share_of_it()
    {
        var text = $"select {new string('x', 300)}";
        TopScreen screen = new(
            null,
            CreateSample(
                (
                    "STATEMENTS",
                    "database,user,calls,total_ms,mean_ms,max_ms,wait_ms,send_ms,errors,database_ms,statement",
                    [$"shop,anna,1200,6000,5,900,3000,0,2,3000,{text}", "shop,anna,10,2000,200,201,0,0,0,2000,select ?"]
                )
            ),
            0
        );
        var narrowOutput = Render(screen, 80);

        Assert.Matches(
            @"\nLAST HOUR +TIME +CALLS +MEAN +LONGEST +WAITING +SENDING +ERRORS +STATEMENT\n",
            Render(screen)
        );
        Assert.Matches(@"\nshop/anna +60% +1,200 +5\.0ms +900ms +50% +0% +2 +select x+", Render(screen));
        Assert.Matches(@"\nshop/anna +60% .* +select x+…\n", narrowOutput);
        Assert.Matches(@"\nshop/anna +40% .* +select \?\n", narrowOutput);
        Assert.All(narrowOutput.Split('\n'), line => Assert.InRange(line.Length, 0, 80));
    }

    [Fact]
    public void The_cost_of_session_state_is_shown_only_while_it_grows()
    {
        const string costColumns = "database,user,transactions,questions,cleanings,restores,own_answers";
        const string causeColumns = "database,user,questions,cleanings,statement,reason";
        var previous = CreateSample(
            ("STATE_COSTS", costColumns, ["app,u,100,100,100,0,0", "calm,u,0,9,9,0,0"]),
            ("STATE_CAUSES", causeColumns, ["app,u,100,100,select old(),calls old"])
        );
        var current = CreateSample(
            ("STATE_COSTS", costColumns, ["app,u,200,180,160,4,2", "calm,u,500,9,9,0,0"]),
            (
                "STATE_CAUSES",
                causeColumns,
                ["app,u,100,100,select old(),calls old", "app,u,80,60,select f(),calls \u001bf"]
            )
        );
        var screen = Render(new TopScreen(previous, current, 2));

        Assert.Matches(@"\nSESSION STATE .*\napp/u +40 +30 +2 +1\n\n", screen);
        Assert.Matches(@"\nSTATE CAUSES .*\napp/u +40 +30 +select f\(\)\n  calls \ufffdf\n$", screen);
        Assert.DoesNotMatch("SESSION STATE|STATE CAUSES", Render(new TopScreen(current, current, 2)));
    }

    [Fact]
    public void An_application_s_share_is_its_part_of_its_pool_s_server_time_between_the_samples()
    {
        const string columns =
            "database,user,pool_user,application,clients,servers,transactions,errors,server_us,wait_us";
        var previous = CreateSample(
            ("APPLICATIONS", columns, ["app,u,u,web,8,0,100,0,9000,0", "app,u,u,gone,0,0,5,0,500,0"])
        );
        string[] rows =
        [
            "app,u,u,web,8,0,300,4,10000,60000",
            "app,u,u,gone,0,0,5,0,500,0",
            "app,ben,u,job\u001b,1,1,0,0,3000,0",
            "crm,u,u,,1,0,2,0,10,0",
            .. Enumerable.Range(0, 9).Select(i => $"idle,u,u,quiet{i},1,0,0,0,0,0"),
        ];
        TopScreen screen = new(previous, CreateSample(("APPLICATIONS", columns, rows)), 2);

        Assert.Matches(
            @"\nAPPLICATION .*\njob\ufffd +app/u +ben +75% +1 +1 +0 +0 +-\nweb +app/u +25% +8 +0 +100 +2 +300us\n"
                + @"\(no name\) +crm/u +100% .*\n(quiet\d +idle/u +- .*\n){7}and 2 more\n$",
            Render(screen)
        );
        Assert.Equal(3, screen.GetBodyLines(80, filter: "quiet8").Count());
    }

    [Fact]
    public void The_advice_of_a_problem_fits_a_narrow_screen() =>
        Assert.Contains(
            "\ndisk full\nsession state is\nexpensive. Use SET\nLOCAL.\n",
            Render(
                new TopScreen(
                    null,
                    CreateSample(
                        (
                            "PROBLEMS",
                            "kind,until,severity,text",
                            ["log,,critical,disk full", "state,,warning,session state is expensive. Use SET LOCAL."]
                        )
                    ),
                    0
                ),
                20
            ),
            StringComparison.Ordinal
        );

    [Fact]
    public void A_client_that_holds_its_server_for_long_is_listed_below_the_problems()
    {
        var screen = Render(
            new TopScreen(
                null,
                CreateSample(
                    (
                        "HOLDERS",
                        "database,user,id,application_name,state,state_ms,server_pid,statement",
                        [
                            "app,u,7,nightly-job,idle in transaction,15000,41,update t",
                            "app,u,8,session,keeps its server,9000,42,",
                            "app,u,9,quick,running,3,43,",
                        ]
                    ),
                    (
                        "PROBLEMS",
                        "kind,until,severity,text",
                        ["lock,,critical,nightly-job holds a lock", "state,,warning,costly"]
                    )
                ),
                0
            )
        );

        Assert.Contains("\nnightly-job holds a lock\ncostly\n", screen, StringComparison.Ordinal);
        Assert.Matches(
            @"\nSERVER HELD BY .*\nnightly-job +7 +app/u +41 +idle in transaction +15s +update t\n$",
            screen
        );
    }

    [Fact]
    public void A_database_that_no_client_has_used_does_not_count_as_reachable() =>
        Assert.Contains(
            "\ndatabases 1 of 2 reachable, 1 not tried yet",
            Render(
                new TopScreen(
                    null,
                    CreateSample(
                        (
                            "TARGETS",
                            "owner,kind,status,total_connections",
                            ["a,database,no check,3", "b,database,no check,0"]
                        )
                    ),
                    0
                )
            ),
            StringComparison.Ordinal
        );

    [Fact]
    public void A_single_sample_has_no_rate() =>
        Assert.Matches(
            @"app +u +4 +0 +0 +2 +1 +10 +- +- +0 +0 +transaction",
            Render(
                new TopScreen(
                    null,
                    CreateSample(("POOLS", PoolColumnList, ["app,u,4,0,2,1,0,0,0,0,transaction,10"])),
                    0
                )
            )
        );

    [Fact]
    public void A_long_name_leaves_room_for_the_numbers_of_a_narrow_screen()
    {
        var name = $"tenant_{new string('x', 60)}_eu";
        var screen = Render(
            new TopScreen(
                null,
                CreateSample(("POOLS", PoolColumnList, [$"{name},u,4,0,2,1,0,0,0,0,transaction,10"])),
                0
            ),
            80
        );

        Assert.Matches(@"\ntenant_x+…x+_eu +u +4 +0 +0 +2 +1 +10 +-", screen);
        Assert.Contains(
            $"{name}  u",
            Render(
                new TopScreen(
                    null,
                    CreateSample(("POOLS", PoolColumnList, [$"{name},u,4,0,2,1,0,0,0,0,transaction,10"])),
                    0
                ),
                200
            ),
            StringComparison.Ordinal
        );
    }

    [Fact]
    public void Targets_that_are_down_are_counted_at_the_top_and_listed_first()
    {
        var screen = Render(
            new TopScreen(
                null,
                CreateSample(
                    (
                        "TARGETS",
                        "owner,kind,name,address,status",
                        [
                            "in,frontend,a,x,UP",
                            "in,frontend,b,x,DOWN",
                            "app,database,c,x,no check",
                            "out,frontend,d,x,DOWN 1/2",
                        ]
                    )
                ),
                0
            )
        );

        Assert.Contains(
            "\ndatabases 1 of 1 reachable   frontends 1 of 2 reachable   \n",
            screen,
            StringComparison.Ordinal
        );
        Assert.Matches(@"(?s)\nin/b .*\nout/d .*\nin/a ", screen);
    }

    [Fact]
    public void The_list_of_problems_is_shown_without_additions_in_its_order()
    {
        var sample = CreateSample(
            ("TARGETS", "owner,kind,name,address,status", ["app,database,a,x,UP", "app,database,b,x,DOWN"]),
            ("PROBLEMS", "kind,until,severity,text", ["pool,,critical,stuck", "log,,warning,disk full"])
        );

        Assert.Contains(
            "1 of 1 reachable   \nstuck\ndisk full\n\n",
            Render(new TopScreen(null, sample, 0)),
            StringComparison.Ordinal
        );
    }

    [Fact]
    public void An_unreachable_database_is_listed_once_with_the_reason()
    {
        const string problem = "database \"c\" is not reachable: x:5432: Connection refused";
        var screen = Render(
            new TopScreen(
                null,
                CreateSample(
                    (
                        "TARGETS",
                        "owner,kind,name,address,status,last_check",
                        [
                            "a,database,a,x,no check,",
                            "b,database,b,x,DOWN,L4CON Connection refused",
                            "c,database,c,x,no check,",
                        ]
                    ),
                    ("PROBLEMS", "kind,subject,until,severity,text", [$"database,c,,critical,{problem}"])
                ),
                0
            )
        );

        Assert.Contains($"\ndatabases 1 of 3 reachable   \n{problem}\n", screen, StringComparison.Ordinal);
    }

    [Fact]
    public void A_problem_of_a_database_does_not_count_for_a_frontend_of_the_same_name()
    {
        var sample = CreateSample(
            ("TARGETS", "owner,kind,name,address,status", ["app,database,a,x,UP", "app,frontend,b,x,UP"]),
            ("PROBLEMS", "kind,subject,until,severity,text", ["database,app,,critical,not reachable"])
        );

        Assert.Contains(
            "\ndatabases 0 of 1 reachable   frontends 1 of 1 reachable",
            Render(new TopScreen(null, sample, 0)),
            StringComparison.Ordinal
        );
    }

    [Fact]
    public void A_narrow_screen_leaves_columns_out_and_keeps_the_reason_of_a_fault()
    {
        TopScreen screen = new(
            null,
            CreateSample(
                ("POOLS", PoolColumnList, ["shop,anna,5,7,5,0,0,0,7,0,transaction,5"]),
                (
                    "TARGETS",
                    "owner,kind,name,address,status,role,connections,weight,connect_errors,history,last_check",
                    ["reports,database,127.0.0.1,127.0.0.1:5999,DOWN,,0,1,4,----------------,L4CON Connection refused"]
                )
            ),
            0
        );
        var narrowOutput = Render(screen, 80);

        Assert.All(narrowOutput.Split('\n'), line => Assert.InRange(line.Length, 0, 80));
        Assert.Matches(@"POOL +USER +CLIENTS +WAITING +LONGEST +ACTIVE +IDLE +SIZE +TX/S +QUERIES/S *\n", narrowOutput);
        Assert.Matches(@"reports/127\.0\.0\.1 +(127.0.0.1:5999 +)?DOWN +0 .*L4CON Connection refused\n", narrowOutput);
        Assert.Matches("MODE\n", Render(screen, 160));
    }

    [Fact]
    public void Pools_follow_the_chosen_order_and_filter()
    {
        TopScreen screen = new(
            null,
            CreateSample(
                (
                    "POOLS",
                    PoolColumnList,
                    ["a,u,1,0,0,0,0,0,0,0,session,5", "b,u,12,0,0,0,0,0,0,0,session,5", "c,v,2,9,0,0,0,0,0,0,session,5"]
                )
            ),
            0
        );

        Assert.Equal("cba", GetPoolNames(TopOrder.Waiting, ""));
        Assert.Equal("bca", GetPoolNames(TopOrder.Clients, ""));
        Assert.Equal("abc", GetPoolNames(TopOrder.Name, ""));
        Assert.Equal("c", GetPoolNames(TopOrder.Name, "V"));
        Assert.Empty(screen.GetBodyLines(80, TopOrder.Name, "nothing"));

        string GetPoolNames(TopOrder order, string filter) =>
            string.Concat(screen.GetBodyLines(200, order, filter).Skip(2).Select(line => line[0].Text.Trim()));
    }

    [Fact]
    public void The_first_line_reports_since_when_dcp_has_not_answered() =>
        Assert.StartsWith(
            "1.2  no response since 12:00:00\n",
            Render(new TopScreen(null, CreateSample(("VERSION", "version", ["1.2"])), 0), isStale: true),
            StringComparison.Ordinal
        );

    [Fact]
    public void A_line_is_cut_at_the_width_and_colours_end_with_their_cell()
    {
        System.Text.StringBuilder text = new();
        TopRenderer.Render(text, [new("abc", TopStyle.Bad), new("defgh")], 5, useColours: true);

        Assert.Equal("\u001b[1;31mabc\u001b[0mde", text.ToString());
    }

    [Theory]
    [InlineData(0, "0")]
    [InlineData(3.25, "3.3us")]
    [InlineData(850, "850us")]
    [InlineData(4_200, "4.2ms")]
    [InlineData(2_500_000, "2.5s")]
    public void Durations_are_formatted_compactly(double microseconds, string text) =>
        Assert.Equal(text, TopNumbers.FormatTime(microseconds));

    [Fact]
    public void At_80_columns_a_holder_keeps_its_client_id_and_a_long_problem_ends_after_a_word()
    {
        var longText = string.Join(' ', Enumerable.Repeat("connections", 20));
        var sample = CreateSample(
            (
                "HOLDERS",
                "database,user,id,application_name,state,state_ms,server_pid,statement",
                ["shop,web,5252,nightly-billing-job,idle in transaction,15000,414141,update pgbench_branches set b = 1"]
            ),
            (
                "PROBLEMS",
                "kind,until,severity,text",
                ["lock,,warning,first", "lock,,warning,second", $"lock,,warning,{longText}"]
            )
        );

        var screen = Render(new TopScreen(null, sample, 0), width: 80);

        Assert.Matches(@"\nnightly-billing-job +5252 ", screen);
        Assert.Contains(" connections…\n", screen, StringComparison.Ordinal);
    }

    [Fact]
    public void At_80_columns_a_blocked_client_names_its_blocker_by_a_column_that_is_shown()
    {
        var sample = CreateSample(
            (
                "HOLDERS",
                "database,user,id,application_name,state,state_ms,server_pid,statement,blocked_by",
                [
                    "shop,web,5253,checkout,running,9000,27133,update pgbench_branches set b = 2,27132",
                    "shop,web,5254,search,running,9000,27134,update pgbench_tellers set t = 2,999",
                    "other,web,7,on-another-host,running,3,27132,select 1",
                    "shop,web,5252,nightly-billing-job,idle in transaction,20,27132,update pgbench_branches set b = 1",
                ]
            )
        );

        var screen = Render(new TopScreen(null, sample, 0), width: 80);

        Assert.Matches(
            @"\nnightly-billing-job +5252 .*\ncheckout +5253 +blocked by client 5252 .*\nsearch +5254 +blocked by PID 999 ",
            screen
        );
    }

    [Fact]
    public void A_pool_s_clients_include_those_that_wait()
    {
        var sample = CreateSample(("POOLS", "database,user,cl_active,cl_waiting", ["app,u,8,23"]));

        Assert.Matches(
            @"\nclients 31: 8 active 23 waiting (?s:.*) CLIENTS +WAITING .*\napp +u +31 +23 ",
            Render(new TopScreen(null, sample, 0))
        );
    }

    private static string Render(TopScreen screen, int width = 200, bool isStale = false)
    {
        System.Text.StringBuilder text = new();
        foreach (var line in screen.GetHeaderLines("12:00:00", isStale, width).Concat(screen.GetBodyLines(width)))
        {
            TopRenderer.Render(text, line, width, useColours: false);
            text.Append('\n');
        }

        return text.ToString();
    }

    private static TopSample CreateSample(params (string ShowName, string Columns, string[] Rows)[] tables) =>
        new(
            0,
            tables.ToDictionary(
                table => table.ShowName,
                table =>
                    (IReadOnlyList<TopRow>)
                        [
                            .. table.Rows.Select(row => new TopRow(
                                table
                                    .Columns.Split(',')
                                    .Zip(row.Split(','))
                                    .ToDictionary(pair => pair.First, string? (pair) => pair.Second)
                            )),
                        ]
            )
        );
}
