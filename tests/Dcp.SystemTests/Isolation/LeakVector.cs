namespace Dcp.SystemTests.Isolation;

/// <summary>A way for a client to leave state in its session.</summary>
/// <param name="GetSql">Builds the statement from a state kind and its index in <see cref="StateKind.All"/>, which
/// selects the matching objects of <see cref="ShopSchema"/>.</param>
internal sealed record LeakVector(string Name, Func<StateKind, int, string> GetSql)
{
    /// <summary>
    /// The statement's text does not show its effect, which is built into the objects of the test schema.
    /// </summary>
    public bool HasHiddenEffect { get; init; } = true;

    /// <summary>For settings only.</summary>
    public bool SettingsOnly { get; init; }

    /// <summary>
    /// The protocol message that carries the statement: a function call and the data of a COPY have their own.
    /// </summary>
    public CarrierMessage Carrier { get; init; }

    /// <summary>The name and the value of the setting are parameters of a Bind.</summary>
    public bool UsesBindParameters { get; init; }

    /// <summary>
    /// The vector needs an operator, a cast or a domain. See <see cref="ShopSchema.ImplicitCallObjectsSql"/>.
    /// </summary>
    public bool IsImplicitCall { get; init; }

    /// <summary>Number of random cases in a quick run. Vectors that differ little from others have fewer.</summary>
    public int CaseCount { get; init; } = 12;

    /// <summary>Separates the statements that prepare a vector from each other, and from its last statement.</summary>
    private const string StepSeparator = "\n;";

    private const int ReducedCaseCount = 3;

    private static int s_objectCounter;
    private static int s_spareFunctionCounter;

    /// <summary>Plain statements, with any names and values.</summary>
    public static LeakVector Plain { get; } = new("statement", (kind, _) => kind.Sql) { HasHiddenEffect = false };

    public static IReadOnlyList<LeakVector> All { get; } =
    [
        Plain,
        new("set_config", (kind, _) => $"select set_config('{kind.SettingName}', '{kind.Value}', false)")
        {
            HasHiddenEffect = false,
            SettingsOnly = true,
        },
        new("do_block", (kind, _) => $"do $$ begin {kind.FunctionSql}; end $$") { HasHiddenEffect = false },
        new("do_block_with_function", (_, i) => $"do $$ begin perform shop.f{i}(); end $$"),
        new("procedure", (_, i) => $"call shop.p{i}()"),
        new("sql_function", (_, i) => $"select shop.s{i}()"),
        new("plpgsql_function", (_, i) => $"select shop.f{i}()"),
        new("function_in_function", (_, i) => $"select shop.n{i}()"),
        new("dynamic_text", (_, i) => $"select shop.d{i}()"),
        new("text_from_table", (_, i) => $"select shop.t({i})"),
        new("view", (_, i) => $"select * from shop.v{i}"),
        new("trigger", (_, i) => $"insert into shop.a{i} values (1)"),
        new("trigger_of_cascade", (_, i) => $"update shop.parent{i} set id = id + 1"),
        new("rule", (_, i) => $"insert into shop.r{i} values (1)"),
        new("column_default", (_, i) => $"insert into shop.b{i} (id) values (1)"),
        new("check_constraint", (_, i) => $"insert into shop.c{i} values (1)"),
        new("domain", (_, i) => $"select 1::shop.domain{i}") { IsImplicitCall = true },
        new("row_policy", (_, i) => $"select * from shop.e{i}"),
        new("operator", (_, i) => $"select row(1)::shop.type{i} operator(shop.+) 1") { IsImplicitCall = true },
        new("cast", (_, i) => $"select (row(1)::shop.type{i})::int") { IsImplicitCall = true },
        new("aggregate", (_, i) => $"select shop.g{i}(k) from generate_series(1, 2) k"),
        new("update_pg_settings", (kind, _) =>
            $"update pg_settings set setting = '{kind.Value}' where name ilike '{kind.SettingName}'"
        )
        {
            SettingsOnly = true,
        },
        new("copy_out", (_, i) => $"copy (select shop.f{i}()) to stdout"),
        new("copy_in", (_, i) => $"copy shop.a{i} from stdin") { Carrier = CarrierMessage.CopyData },
        new("explain_analyze", (_, i) => $"explain (analyze, costs off, timing off, summary off) select shop.f{i}()"),
        new("create_table_as", (_, i) => $"create table shop.NEW as select shop.f{i}()"),
        new("with_query", (_, i) => $"with done as materialized (select shop.f{i}()) select * from done"),
        new("returning", (_, i) => $"insert into shop.plain values (1) returning shop.f{i}()"),
        new("order_by", (_, i) => $"select 1 order by shop.f{i}()"),
        new("function_call_message", (kind, _) => $"set_config({kind.SettingName}, {kind.Value}, false)")
        {
            SettingsOnly = true,
            Carrier = CarrierMessage.FunctionCall,
        },
        .. CreateObjectVectors()
            .Concat(CreateBodyVectors())
            .Concat(CreateDdlVectors())
            .Select(vector => vector with { CaseCount = ReducedCaseCount }),
    ];

    /// <summary>The statements that prepare the vector, and last the one that leaves the state.</summary>
    public string[] CreateStatements(StateKind kind, int kindIndex)
    {
        var sql = GetSql(kind, kindIndex)
            .Replace("NEW", $"made{Interlocked.Increment(ref s_objectCounter)}", StringComparison.Ordinal);
        if (sql.Contains("SPARE", StringComparison.Ordinal))
            sql = sql.Replace(
                "SPARE",
                $"spare{Interlocked.Increment(ref s_spareFunctionCounter) % ShopSchema.SpareFunctionCount}",
                StringComparison.Ordinal
            );
        return sql.Split(StepSeparator);
    }

    public override string ToString() => Name;

    private static LeakVector[] CreateObjectVectors() =>
        [
            new("set_clause", (_, i) => $"select shop.clause{i}()"),
            new("commit_and_failure", (_, i) => $"call shop.commits{i}()"),
            new("argument_default", (_, i) => $"select shop.defaulted{i}()"),
            new("deferred_trigger", (_, i) => $"insert into shop.deferred{i} values (1)"),
            new("call_by_dot", (_, i) => $"select (1).dotted{i}"),
            new("name_that_is_cut", (_, i) => $"select shop.{ShopSchema.GetLongName(i)}_and_more()"),
            new("name_in_quotes", (_, i) => $"select shop.\"Größe; {i}\"()"),
            new("explain_analyze_insert", (_, i) =>
                $"explain (analyze, costs off, timing off, summary off) insert into shop.b{i} (id) values (1)"
            ),
            new("sql_prepare", (_, i) => $"prepare NEW as select shop.f{i}() + 1{StepSeparator}execute NEW"),
            new("bound_values", (kind, _) => $"select set_config('{kind.SettingName}', '{kind.Value}', false)")
            {
                HasHiddenEffect = false,
                SettingsOnly = true,
                UsesBindParameters = true,
            },
        ];

    private static IEnumerable<LeakVector> CreateBodyVectors() =>
        PlpgsqlBody.All.SelectMany<PlpgsqlBody, LeakVector>(body =>
            [
                new(body.Name, (_, i) => $"select shop.{body.Name}{i}()") { SettingsOnly = body.SettingsOnly },
                new($"{body.Name}_in_do_block", (kind, _) => $"do $$ {body.FormatBlockWithoutEnd(kind)} end $$")
                {
                    SettingsOnly = body.SettingsOnly,
                    HasHiddenEffect = false,
                },
            ]
        );

    /// <summary>Vectors through objects that the client has only just created, replaced or renamed.</summary>
    private static LeakVector[] CreateDdlVectors() =>
        [
            FromNewRoutine("new_function", "function shop.NEW() returns int", "select shop.NEW()"),
            FromNewRoutine("new_procedure", "procedure shop.NEW()", "call shop.NEW()"),
            FromNewRoutine("replaced_function", "function shop.SPARE() returns int", "select shop.SPARE()"),
            FromNewRoutine("replaced_in_function", "function shop.SPARE() returns int", "select shop.SPARE_caller()"),
            FromNewRoutine("replaced_in_view", "function shop.SPARE() returns int", "table shop.SPARE_view"),
            FromNewRoutine(
                "replaced_in_default",
                "function shop.SPARE() returns int",
                "insert into shop.SPARE_table default values"
            ),
            FromSteps(
                "atomic_function",
                "create function shop.NEW() returns int begin atomic select 1; select shop.f#(); end",
                "select shop.NEW()"
            ),
            FromSteps("new_view", "create view shop.NEW as select shop.f#()", "table shop.NEW"),
            FromSteps(
                "replaced_view",
                "create view shop.NEW as select 1 as a",
                "create view shop.NEW_outer as table shop.NEW",
                "create or replace view shop.NEW as select shop.f#() as a",
                "table shop.NEW_outer"
            ),
            FromSteps(
                "new_trigger",
                "create table shop.NEW(id int)",
                "create trigger w before insert on shop.NEW for each row execute function shop.w#()",
                "insert into shop.NEW values (1)"
            ),
            FromSteps(
                "new_default",
                "create table shop.NEW(id int)",
                "alter table shop.NEW alter id set default shop.f#()",
                "insert into shop.NEW default values"
            ),
            FromSteps(
                "copied_default",
                "create table shop.NEW(like shop.b# including all)",
                "insert into shop.NEW values (1)"
            ),
            FromSteps(
                "renamed_function",
                "create function shop.NEW() returns int return shop.f#()",
                "alter function shop.NEW rename to NEW_later",
                "select shop.NEW_later()"
            ),
            FromSteps(
                "renamed_view",
                "create view shop.NEW as table shop.v#",
                "alter view shop.NEW rename to NEW_later",
                "table shop.NEW_later"
            ),
            FromSteps(
                "view_from_do_block",
                "do $$ begin execute format('create view shop.%I as table shop.v#', 'NEW'); end $$",
                "table shop.NEW"
            ),
        ];

    private static LeakVector FromNewRoutine(string name, string routine, string useSql)
    {
        var end = routine.StartsWith("function", StringComparison.Ordinal) ? "return 1; end" : "end";
        return new(name, (kind, _) =>
            $"create or replace {routine} language plpgsql as $$ begin {kind.FunctionSql}; {end} $${StepSeparator}{useSql}"
        )
        {
            HasHiddenEffect = false,
        };
    }

    /// <param name="steps">Statements in which <c>#</c> stands for the index of the state kind.</param>
    private static LeakVector FromSteps(string name, params string[] steps) =>
        new(name, (_, i) => string.Join(StepSeparator, steps).Replace("#", $"{i}", StringComparison.Ordinal));
}
