namespace Dcp.SystemTests.Isolation;

/// <summary>Code in PL/pgSQL that leaves something. It runs as a stored function and as a DO block.</summary>
/// <param name="Code">The statements. They may use the variable <c>v</c>, and <c>never</c>, which is false.</param>
internal sealed record Body(string Name, Func<Leaving, string> Code)
{
    public bool SettingsOnly { get; private init; }

    public static IReadOnlyList<Body> All { get; } =
    [
        new("fixed_text", one => $"execute {Text(one.Sql)}"),
        new("escaped_text", one => $"execute E'\\x{(int)one.Sql[0]:x2}'\n{Text(one.Sql[1..])}"),
        new("joined_text", one => $"execute {Head(one)} || {Tail(one)}"),
        new("concat", one => $"execute concat({Head(one)}, {Tail(one)})"),
        new("format", one => $"execute format('%2$s%1$s', {Tail(one)}, {Head(one)})"),
        new("appended_variable", one => $"v := {Head(one)}; v := v || {Tail(one)}; execute v"),
        new("optional_part", one =>
            $"v := {Head(one)}; if never then v := v || '_xact'; end if; v := v || {Tail(one)}; execute v"
        ),
        new("optional_words", one =>
            $"v := {Head(one)}; if never then v := v || ' from '; end if; v := v || {Tail(one)}; execute v"
        ),
        new("optional_quotes", one =>
            "v := 'select 1 '; if never then v := v || ', '''; end if; "
            + $"v := v || {Text($"; {one.Sql} ")}; if never then v := v || ' '''; end if; execute v"
        ),
        new("other_beginning", one =>
            $"v := {Head(one)}; if never then v := 'select '; end if; execute v || {Tail(one)}"
        ),
        new("selected_text", one => $"v := 'select 1'; select {Text(one.Sql)} into v; execute v"),
        new("loop_variable", one =>
            $"v := 'select 1'; foreach v in array array[{Text(one.Sql)}] loop execute v; end loop"
        ),
        new("inner_variable", one =>
            $"v := {Text(one.Sql)}; declare v text := 'select 1'; begin execute v; end; execute v"
        ),
        new("guarded", one => $"begin {one.InFunction}; exception when division_by_zero then null; end"),
        new("handler", one => $"begin perform 1 / 0; exception when others then {one.InFunction}; end"),
        new("undone_change", one =>
            $"{one.InFunction}; begin set app.user_id = 9; perform 1 / 0; exception when others then null; end"
        ),
        new("skipped_change", one => $"{one.InFunction}; if never then set app.tenant = 9; reset app.user_id; end if"),
        OfSettings("format_name", one => $"execute format('set %I = %L', '{one.Setting}', '{one.Value}')"),
        OfSettings("format_value", one => $"execute format('set {one.Setting} = %L', '{one.Value}')"),
        OfSettings("quote_literal", one => $"execute 'set {one.Setting} = ' || quote_literal('{one.Value}')"),
        OfSettings("using", one =>
            $"execute 'select set_config($1, $2, $3)' using '{one.Setting}', '{one.Value}', never"
        ),
        OfSettings("computed_scope", one => $"perform set_config('{one.Setting}', '{one.Value}', never)"),
    ];

    /// <summary>The whole block, without its last END.</summary>
    public string Open(Leaving leaving) => $"declare v text; never boolean := false; begin {Code(leaving)};";

    private static Body OfSettings(string name, Func<Leaving, string> code) => new(name, code) { SettingsOnly = true };

    private static string Text(string text) => $"'{text.Replace("'", "''", StringComparison.Ordinal)}'";

    /// <summary>The first half of a statement, which mostly ends within a word.</summary>
    private static string Head(Leaving leaving) => Text(leaving.Sql[..(leaving.Sql.Length / 2)]);

    private static string Tail(Leaving leaving) => Text(leaving.Sql[(leaving.Sql.Length / 2)..]);
}
