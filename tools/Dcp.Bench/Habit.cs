namespace Dcp.Bench;

/// <summary>
/// An application pattern: one unit of work on pgbench's tables, as a common driver or framework sends it. This file
/// depends on no other type in the project, so that tests can link it.
/// </summary>
/// <param name="Mode">pgbench's <c>-M</c>.</param>
/// <param name="Statements">Lines of a pgbench script. They may use <c>:aid</c> and <c>:tenant</c>.</param>
/// <param name="SetupSql">SQL to run once after <c>pgbench -i</c>, if any.</param>
internal sealed record Habit(string Name, string Mode, string Statements, string? SetupSql = null)
{
    private const string Simple = "simple";
    private const string Extended = "extended";
    private const string Prepared = "prepared";
    private const string ReadSql = "SELECT abalance FROM pgbench_accounts WHERE aid = :aid;\n";

    internal static IReadOnlyList<Habit> All { get; } =
    [.. ReadHabits(), .. ResetHabits(), .. SettingHabits(), .. RoutineHabits()];

    /// <summary>Later statements depend on session state, which PgBouncer leaks to other clients.</summary>
    internal bool LeavesState { get; private init; }

    /// <summary>The whole script. pgbench needs <see cref="GetVariables"/> for it.</summary>
    internal string Script => "\\set aid random(1, 100000 * :scale)\n\\set tenant random(1, 50)\n" + Statements;

    /// <summary>The pgbench arguments that define the variables used by all scripts.</summary>
    internal static string[] GetVariables(int scale) => ["-D", $"scale={scale}", "-D", "configured=0"];

    internal static Habit? Find(string name) => All.FirstOrDefault(habit => habit.Name == name);

    private static Habit[] ReadHabits() =>
        [
            new("plain", Simple, ReadSql),
            new("extended", Extended, ReadSql),
            new("prepared", Prepared, ReadSql),
            new(
                "long-text",
                Simple,
                $"SELECT count(*) FROM pgbench_branches WHERE bid::text IN ('{new string('x', 40_000)}', '1');\n"
            ),
        ];

    /// <summary>The client-side pools of Npgsql and asyncpg reset a connection before they reuse it.</summary>
    private static Habit[] ResetHabits() =>
        [
            new("discard-all", Extended, "DISCARD ALL;\n" + ReadSql),
            new(
                "asyncpg-reset",
                Simple,
                ReadSql + "SELECT pg_advisory_unlock_all()\\; CLOSE ALL\\; UNLISTEN *\\; RESET ALL;\n"
            ),
        ];

    private static Habit[] SettingHabits() =>
        [
            new(
                "set-local",
                Extended,
                "BEGIN;\n"
                    + "SELECT set_config('search_path', 'public', true), set_config('app.claims', :tenant::text, true);\n"
                    + ReadSql
                    + "COMMIT;\n"
            ),
            Stateful(
                "schema-per-tenant",
                Simple,
                "SET search_path = t:tenant, public;\n" + ReadSql + ReadSql + ReadSql
            ),
            Stateful(
                "tenant-setting",
                Extended,
                "SELECT set_config('app.tenant', :tenant::text, false);\n" + ReadSql + ReadSql + ReadSql
            ),
            Stateful(
                "tenant-function",
                Extended,
                "SELECT set_tenant(:tenant);\n" + ReadSql,
                """
                CREATE FUNCTION set_tenant(tenant int) RETURNS void LANGUAGE plpgsql
                AS $$ BEGIN PERFORM set_config('app.tenant', tenant::text, false); END $$;
                """
            ),
            Stateful(
                "own-name",
                Simple,
                """
                \if :configured = 0
                SET application_name = 'worker:client_id';
                SET statement_timeout = '30s';
                SET lock_timeout = '5s';
                \set configured 1
                \endif

                """ + ReadSql
            ),
            Stateful(
                "set-and-reset",
                Simple,
                "SET statement_timeout = '5s';\n" + ReadSql + "RESET statement_timeout;\n"
            ),
        ];

    private static Habit[] RoutineHabits() =>
        [
            new(
                "procedure",
                Prepared,
                "SELECT balance_of(:aid);\n",
                """
                CREATE FUNCTION balance_of(account int) RETURNS int LANGUAGE plpgsql AS $$
                DECLARE balance int;
                BEGIN SELECT abalance INTO balance FROM pgbench_accounts WHERE aid = account; RETURN balance; END $$;
                """
            ),
            new(
                "dynamic-sql",
                Prepared,
                "SELECT balance_in('pgbench_accounts', :aid);\n",
                """
                CREATE FUNCTION balance_in(accounts text, account int) RETURNS int LANGUAGE plpgsql AS $$
                DECLARE balance int;
                BEGIN
                    EXECUTE format('SELECT abalance FROM %I WHERE aid = $1', accounts) INTO balance USING account;
                    RETURN balance;
                END $$;
                """
            ),
            new(
                "audited-insert",
                Prepared,
                "INSERT INTO orders (account) VALUES (:aid) RETURNING id;\n",
                """
                CREATE TABLE orders (id bigserial PRIMARY KEY, account int);
                CREATE TABLE orders_log (id bigint, account int);
                CREATE FUNCTION audit() RETURNS trigger LANGUAGE plpgsql AS $$
                BEGIN
                    EXECUTE format('INSERT INTO %I SELECT ($1).*', TG_TABLE_NAME || '_log') USING NEW;
                    RETURN NEW;
                END $$;
                CREATE TRIGGER audit AFTER INSERT ON orders FOR EACH ROW EXECUTE FUNCTION audit();
                """
            ),
            new(
                "call",
                Extended,
                "CALL touch(:aid);\n",
                """
                CREATE PROCEDURE touch(account int) LANGUAGE plpgsql
                AS $$ BEGIN PERFORM abalance FROM pgbench_accounts WHERE aid = account; END $$;
                """
            ),
            new("do-block", Simple, "DO $$ BEGIN PERFORM abalance FROM pgbench_accounts WHERE aid = :aid; END $$;\n"),
        ];

    private static Habit Stateful(string name, string mode, string statements, string? setupSql = null) =>
        new(name, mode, statements, setupSql) { LeavesState = true };
}
