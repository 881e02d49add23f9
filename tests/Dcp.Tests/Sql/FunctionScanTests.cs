using Dcp.Server.Pools;
using Dcp.Server.Sql;

namespace Dcp.Tests.Sql;

/// <summary>A scan holds one batch at a time, and must still find what the functions inherit from each other.</summary>
public sealed class FunctionScanTests
{
    [Theory]
    [InlineData("low middle top", 1)]
    [InlineData("top middle low", 3)]
    public void A_computed_setting_reaches_its_callers_in_other_batches(string order, int expectedPasses)
    {
        Dictionary<string, string> sources = new()
        {
            ["top"] = "begin perform middle(); end",
            ["middle"] = "begin perform low(); end",
            ["low"] = "begin perform set_config($1, 'x', false); end",
        };
        CustomSettingNames settings = new();
        FunctionScan scan = new(SchemaEffects.CreateUnknown(settings), []);
        FunctionScan.Builder builder = new(scan, null, BuiltIns.Minimal, FunctionDeclarations.None, settings);

        var passCount = 0;
        do
        {
            passCount++;
            builder.Add([CreateRow(1, "other", "begin perform set_config('app.a', 'x', false); end")], isLast: false);
            foreach (var (i, name) in order.Split(' ').Index())
                builder.Add([CreateRow(i + 2, name, sources[name])], isLast: i == 2);
        } while (builder.MayHaveMissedCallers);

        Assert.Equal(expectedPasses, passCount);
        Assert.Equal(StateEffects.UnknownSettingName, GetEffects("top"));
        Assert.Equal(StateEffects.None, GetEffects("other"));
        Assert.Equal(["app.a"], settings.All);

        StateEffects GetEffects(string name) =>
            scan.GetHiddenEffects(NameKey.WithUse(NameKey.From(name), NameUse.Call));
    }

    [Fact]
    public void A_migration_that_adds_functions_without_callers_causes_no_further_pass()
    {
        const string source = "begin perform set_config($1, 'x', false); end";
        CustomSettingNames settings = new();
        FunctionScan scan = new(SchemaEffects.CreateUnknown(settings), []);
        FunctionScan.Builder builder = new(scan, null, BuiltIns.Minimal, FunctionDeclarations.None, settings);
        ReadPass(tenantCount: 1);
        Assert.True(builder.MayHaveMissedCallers);

        ReadPass(tenantCount: 2);

        Assert.False(builder.MayHaveMissedCallers);

        void ReadPass(int tenantCount)
        {
            builder.Add([CreateRow(0, "caller", "begin perform enter(); end")], isLast: false);
            for (var i = 1; i <= tenantCount; i++)
                builder.Add(
                    [CreateRow(2 * i, "enter", source), CreateRow((2 * i) + 1, $"f{i}", source)],
                    i == tenantCount
                );
        }
    }

    private static string?[] CreateRow(int number, string name, string source) =>
        ["f", $"{20_000 + number}", name, "v", "", null, "plpgsql", source, null, "", null];
}
