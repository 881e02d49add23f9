using System.Text;
using Dcp.Server.Sql;

namespace Dcp.Tests.Sql;

/// <summary>In the expected names, <c>?</c> stands for a computed one.</summary>
public sealed class OpaqueCodeTests
{
    [Theory]
    [InlineData("'SET app.a = ''' || id || ''''", "app.a")]
    [InlineData("'set session \"app\".a to ' || id", "app.a")]
    [InlineData("'SET ' || 'app.a' || ' = ' || id", "app.a")]
    [InlineData("'SET ' || scope || ' app.a = ' || id", "app.a")]
    [InlineData("format('SET %s app.a = %L', scope, id)", "app.a")]
    [InlineData("'select 1; set app.a = ' || id || '; set app.b = 1'", "app.a app.b")]
    [InlineData("'select set_config(''app.a'', ' || id || ', false)'", "app.a")]
    [InlineData("'set app' -- it's continued\n'.a = ''1'''", "app.a")]
    [InlineData("E'\\x73'\n'et app.a = ''1'''", "app.a")]
    [InlineData(@"E'\163\u0065t\fapp.\q = 1'", "app.q")]
    [InlineData(@"U&'\0073et app.\+000061 = 1'", "app.a")]
    [InlineData("N'select set_config(''app.a'', ''1'', false)'", "app.a")]
    [InlineData(@"E'set app.\xc3\xa4 = 1'", "?")]
    [InlineData("format('SET %s = %L', name, id)", "?")]
    [InlineData("'SET app.' || name || ' = 1'", "?")]
    [InlineData("'SET ' || assignment", "?")]
    [InlineData("concat('SET ', name, ' = ', id)", "?")]
    [InlineData("'select set_config(' || name || ', ' || id || ', false)'", "?")]
    [InlineData("'update t set a = 1'; execute 'set ' || name || ' = 1'", "?")]
    [InlineData("'select set_config(' || name || ', ' || id || ', true)'", "")]
    [InlineData("'SET LOCAL ' || name || ' = 1'", "")]
    [InlineData("'SET search_path = ' || name", "")]
    [InlineData("'SET ROLE ' || name", "")]
    [InlineData("'UPDATE ' || t || ' SET ' || name || ' = 1'", "")]
    [InlineData("concat('UPDATE ', t, ' SET ', name, ' = 1')", "")]
    [InlineData("'UPDATE t'; sql := sql || ' SET ' || name || ' = 1'", "")]
    [InlineData("'ALTER TABLE t ALTER a SET ' || change", "")]
    [InlineData("sql; raise 'Set % first', name", "")]
    public void Settings_are_found_in_the_strings_of_dynamic_SQL(string expression, string names) =>
        Assert.Equal(
            names,
            Describe(OpaqueCode.FromStrings(Encoding.UTF8.GetBytes($"execute {expression};"), LexerRules.Standard))
        );

    [Theory]
    [InlineData("spi_exec_query(\"SET app.a = '$_[0]'\");", "app.a")]
    [InlineData("spi_exec_query('select set_config(\\'app.a\\', ' . quote_literal($id) . ', false)');", "app.a")]
    [InlineData("plpy.execute(\"set app.a = %s\" % id)", "app.a")]
    [InlineData("spi_exec_query(\"SET $name = '1'\");", "?")]
    [InlineData("plpy.execute(f'SET {name} = 1')", "?")]
    [InlineData("plv8.execute('SET ' + name + ' = 1')", "?")]
    [InlineData("plv8.execute('select set_config($1, $2, false)', [name, id])", "?")]
    [InlineData("set total [expr $1 + $2]; return $total", "")]
    public void Settings_are_found_in_other_languages(string source, string names) =>
        Assert.Equal(names, Describe(OpaqueCode.FromOtherLanguage(source)));

    [Theory]
    [InlineData("GD['tenant'] = name", true)]
    [InlineData("state = GD", true)]
    [InlineData("$_SHARED{tenant} = $_[0]", true)]
    [InlineData("return country in ('GD', \"GD\")", false)]
    public void A_global_variable_is_permanent_state_but_a_string_with_its_name_is_not(string source, bool isState) =>
        Assert.Equal(isState, OpaqueCode.FromOtherLanguage(source).Effects.HasFlag(BuiltIns.PermanentEffect.Effects));

    private static string Describe(OpaqueCode code) =>
        code.Effects.HasFlag(StateEffects.UnknownSettingName) ? "?" : string.Join(' ', code.CustomSettings);
}
