namespace Dcp.SystemTests.Isolation;

/// <summary>Code in PL/pgSQL that leaves something. It runs as a stored function and as a DO block.</summary>
/// <param name="Code">The statements. They may use the variable <c>v</c>, and <c>never</c>, which is false.</param>
internal sealed record PlpgsqlBody(string Name, Func<StateKind, string> Code)
{
    public bool SettingsOnly { get; private init; }

    public static IReadOnlyList<PlpgsqlBody> All { get; } =
    [
        new("fixed_text", one => $"execute {QuoteLiteral(one.Sql)}"),
        new("escaped_text", one => $"execute E'\\x{(int)one.Sql[0]:x2}'\n{QuoteLiteral(one.Sql[1..])}"),
        new("joined_text", one => $"execute {FirstHalf(one)} || {SecondHalf(one)}"),
        new("concat", one => $"execute concat({FirstHalf(one)}, {SecondHalf(one)})"),
        new("format", one => $"execute format('%2$s%1$s', {SecondHalf(one)}, {FirstHalf(one)})"),
        new("appended_variable", one => $"v := {FirstHalf(one)}; v := v || {SecondHalf(one)}; execute v"),
        new("optional_part", one =>
            $"v := {FirstHalf(one)}; if never then v := v || '_xact'; end if; v := v || {SecondHalf(one)}; execute v"
        ),
        new("optional_words", one =>
            $"v := {FirstHalf(one)}; if never then v := v || ' from '; end if; v := v || {SecondHalf(one)}; execute v"
        ),
        new("optional_quotes", one =>
            "v := 'select 1 '; if never then v := v || ', '''; end if; "
            + $"v := v || {QuoteLiteral($"; {one.Sql} ")}; if never then v := v || ' '''; end if; execute v"
        ),
        new("other_beginning", one =>
            $"v := {FirstHalf(one)}; if never then v := 'select '; end if; execute v || {SecondHalf(one)}"
        ),
        new("selected_text", one => $"v := 'select 1'; select {QuoteLiteral(one.Sql)} into v; execute v"),
        new("loop_variable", one =>
            $"v := 'select 1'; foreach v in array array[{QuoteLiteral(one.Sql)}] loop execute v; end loop"
        ),
        new("inner_variable", one =>
            $"v := {QuoteLiteral(one.Sql)}; declare v text := 'select 1'; begin execute v; end; execute v"
        ),
        new("guarded", one => $"begin {one.FunctionSql}; exception when division_by_zero then null; end"),
        new("handler", one => $"begin perform 1 / 0; exception when others then {one.FunctionSql}; end"),
        new("undone_change", one =>
            $"{one.FunctionSql}; begin set app.user_id = 9; perform 1 / 0; exception when others then null; end"
        ),
        new("skipped_change", one => $"{one.FunctionSql}; if never then set app.tenant = 9; reset app.user_id; end if"),
        ForSettings("format_name", one => $"execute format('set %I = %L', '{one.Setting}', '{one.Value}')"),
        ForSettings("format_value", one => $"execute format('set {one.Setting} = %L', '{one.Value}')"),
        ForSettings("quote_literal", one => $"execute 'set {one.Setting} = ' || quote_literal('{one.Value}')"),
        ForSettings("using", one =>
            $"execute 'select set_config($1, $2, $3)' using '{one.Setting}', '{one.Value}', never"
        ),
        ForSettings("computed_scope", one => $"perform set_config('{one.Setting}', '{one.Value}', never)"),
    ];

    /// <summary>The whole block, without its last END.</summary>
    public string FormatOpenBlock(StateKind kind) => $"declare v text; never boolean := false; begin {Code(kind)};";

    private static PlpgsqlBody ForSettings(string name, Func<StateKind, string> code) =>
        new(name, code) { SettingsOnly = true };

    private static string QuoteLiteral(string text) => $"'{text.Replace("'", "''", StringComparison.Ordinal)}'";

    /// <summary>The first half of a statement, which mostly ends within a word.</summary>
    private static string FirstHalf(StateKind kind) => QuoteLiteral(kind.Sql[..(kind.Sql.Length / 2)]);

    private static string SecondHalf(StateKind kind) => QuoteLiteral(kind.Sql[(kind.Sql.Length / 2)..]);
}
