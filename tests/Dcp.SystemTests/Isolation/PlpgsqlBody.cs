namespace Dcp.SystemTests.Isolation;

/// <summary>Code in PL/pgSQL that leaves session state. It runs as a stored function and as a DO block.</summary>
/// <param name="GetCode">The statements. They may use the variable <c>v</c>, and <c>never</c>, which is false.</param>
internal sealed record PlpgsqlBody(string Name, Func<StateKind, string> GetCode)
{
    public bool SettingsOnly { get; private init; }

    public static IReadOnlyList<PlpgsqlBody> All { get; } =
    [
        new("fixed_text", kind => $"execute {QuoteLiteral(kind.Sql)}"),
        new("escaped_text", kind => $"execute E'\\x{(int)kind.Sql[0]:x2}'\n{QuoteLiteral(kind.Sql[1..])}"),
        new("joined_text", kind => $"execute {FirstHalf(kind)} || {SecondHalf(kind)}"),
        new("concat", kind => $"execute concat({FirstHalf(kind)}, {SecondHalf(kind)})"),
        new("format", kind => $"execute format('%2$s%1$s', {SecondHalf(kind)}, {FirstHalf(kind)})"),
        new("appended_variable", kind => $"v := {FirstHalf(kind)}; v := v || {SecondHalf(kind)}; execute v"),
        new("optional_part", kind =>
            $"v := {FirstHalf(kind)}; if never then v := v || '_xact'; end if; v := v || {SecondHalf(kind)}; execute v"
        ),
        new("optional_words", kind =>
            $"v := {FirstHalf(kind)}; if never then v := v || ' from '; end if; v := v || {SecondHalf(kind)}; execute v"
        ),
        new("optional_quotes", kind =>
            "v := 'select 1 '; if never then v := v || ', '''; end if; "
            + $"v := v || {QuoteLiteral($"; {kind.Sql} ")}; if never then v := v || ' '''; end if; execute v"
        ),
        new("other_beginning", kind =>
            $"v := {FirstHalf(kind)}; if never then v := 'select '; end if; execute v || {SecondHalf(kind)}"
        ),
        new("selected_text", kind => $"v := 'select 1'; select {QuoteLiteral(kind.Sql)} into v; execute v"),
        new("loop_variable", kind =>
            $"v := 'select 1'; foreach v in array array[{QuoteLiteral(kind.Sql)}] loop execute v; end loop"
        ),
        new("inner_variable", kind =>
            $"v := {QuoteLiteral(kind.Sql)}; declare v text := 'select 1'; begin execute v; end; execute v"
        ),
        new("guarded", kind => $"begin {kind.FunctionSql}; exception when division_by_zero then null; end"),
        new("handler", kind => $"begin perform 1 / 0; exception when others then {kind.FunctionSql}; end"),
        new("undone_change", kind =>
            $"{kind.FunctionSql}; begin set app.user_id = 9; perform 1 / 0; exception when others then null; end"
        ),
        new("skipped_change", kind =>
            $"{kind.FunctionSql}; if never then set app.tenant = 9; reset app.user_id; end if"
        ),
        ForSettings("format_name", kind => $"execute format('set %I = %L', '{kind.SettingName}', '{kind.Value}')"),
        ForSettings("format_value", kind => $"execute format('set {kind.SettingName} = %L', '{kind.Value}')"),
        ForSettings("quote_literal", kind => $"execute 'set {kind.SettingName} = ' || quote_literal('{kind.Value}')"),
        ForSettings("using", kind =>
            $"execute 'select set_config($1, $2, $3)' using '{kind.SettingName}', '{kind.Value}', never"
        ),
        ForSettings("computed_scope", kind => $"perform set_config('{kind.SettingName}', '{kind.Value}', never)"),
    ];

    /// <summary>The whole block, without its last END.</summary>
    public string FormatBlockWithoutEnd(StateKind kind) =>
        $"declare v text; never boolean := false; begin {GetCode(kind)};";

    private static PlpgsqlBody ForSettings(string name, Func<StateKind, string> getCode) =>
        new(name, getCode) { SettingsOnly = true };

    private static string QuoteLiteral(string text) => $"'{text.Replace("'", "''", StringComparison.Ordinal)}'";

    /// <summary>The first half of a statement, which mostly ends within a word.</summary>
    private static string FirstHalf(StateKind kind) => QuoteLiteral(kind.Sql[..(kind.Sql.Length / 2)]);

    private static string SecondHalf(StateKind kind) => QuoteLiteral(kind.Sql[(kind.Sql.Length / 2)..]);
}
