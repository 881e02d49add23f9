using System.Runtime.CompilerServices;
using Dcp.Server.Sql;

namespace Dcp.Tests.Sql;

/// <summary>The memory of a catalog depends on its distinct functions, and not on their sources.</summary>
public sealed class SchemaRowsTests
{
    private const string Source = "begin update bills set total = 0; end";

    [Fact]
    public void Equal_functions_share_one_row_even_if_they_arrive_in_different_refreshes()
    {
        SchemaRows rows = new();
        rows.Add([Function(1)], new());
        var sizeOfOne = rows.SizeInBytes;
        for (var id = 2; id <= 100; id++)
            rows.Add([Function(id)], new());

        Assert.Same(Assert.Single(rows.Functions), rows.GetFunction(100));
        Assert.Equal(sizeOfOne + (99 * SchemaRows.BytesPerEntry), rows.SizeInBytes);
    }

    [Fact]
    public void A_shared_function_stays_until_its_last_copy_is_replaced_or_dropped()
    {
        SchemaRows rows = new();
        rows.Add([Function(1), Function(2)], new());
        rows.Add([Function(1, "begin set app.tenant = 1; end")], new());
        Assert.Equal(2, rows.Functions.Count());

        rows.RemoveMissing(
            CatalogQueries.FunctionParts,
            [
                ["f", "1"],
            ]
        );
        Assert.Equal(["app.tenant"], Assert.Single(rows.Functions).DirectEffect.Settings);

        rows.RemoveMissing(CatalogQueries.FunctionParts, []);
        Assert.Equal((0, 0L), (rows.Functions.Count(), rows.SizeInBytes));
    }

    [Fact]
    public void Each_tenants_own_argument_type_shares_the_analysis_but_a_safe_type_does_not()
    {
        const string Dynamic = "begin execute 'select ' || p; end";
        SchemaRows rows = new();
        rows.Add([Function(1, Dynamic, "20001"), Function(2, Dynamic, "20002"), Function(3, Dynamic, "23")], new());

        Assert.Same(rows.GetFunction(1)!.UsedNames, rows.GetFunction(2)!.UsedNames);
        Assert.Equal([20002u], rows.GetFunction(2)!.ArgumentTypes);
        Assert.True(rows.GetFunction(2)!.DirectEffect.Effects.HasFlag(StateEffects.Unknown));
        Assert.False(rows.GetFunction(3)!.DirectEffect.Effects.HasFlag(StateEffects.Unknown));
    }

    [Theory]
    [InlineData("f")]
    [InlineData("w")]
    public void Neither_the_rows_nor_their_parser_keep_a_text(string kind)
    {
        SchemaRows rows = new();
        SchemaRowParser parser = new();
        var text = AddText(rows, parser, kind);
        GC.Collect();

        Assert.False(text.IsAlive);
        Assert.Equal(1, rows.Count);
        GC.KeepAlive(parser);
    }

    [Fact]
    public void A_hash_tells_apart_where_texts_end_and_which_are_missing()
    {
        TextHash[] hashes =
        [
            TextHash.From("ab", ""),
            TextHash.From("a", "b"),
            TextHash.From("", "ab"),
            TextHash.From(null, "ab"),
        ];
        Assert.Distinct(hashes);
        Assert.Equal(hashes[1], TextHash.From("a", "b"));
    }

    [MethodImpl(MethodImplOptions.NoInlining)]
    private static WeakReference AddText(SchemaRows rows, SchemaRowParser parser, string kind)
    {
        var text = (kind == "f" ? Source : "20001").PadRight(1000);
        rows.Add([kind == "f" ? Function(1, text) : [kind, "1", "20000", "v", text]], parser);
        return new(text);
    }

    private static string?[] Function(int id, string source = Source, string type = "23") =>
        ["f", $"{id}", "bill", "v", "", null, "plpgsql", source, "p", type, null];
}
