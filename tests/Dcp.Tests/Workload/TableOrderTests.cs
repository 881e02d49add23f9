using Dcp.Workload.DataGeneration;

namespace Dcp.Tests.Workload;

public sealed class TableOrderTests
{
    /// <summary>Each word is a table and those that it references, with a capital if the key is NOT NULL.</summary>
    [Theory]
    [InlineData("a b c", "abc")]
    [InlineData("aB bC c", "cba")]
    [InlineData("aA bZ", "ab")]
    [InlineData("aB ba cA", "bac")]
    [InlineData("ab ba c", "cab")]
    [InlineData("aB bA cAb", "abc")]
    [InlineData("aBb bc cA d", "dbac")]
    public void Referenced_tables_come_first_and_a_cycle_breaks_at_a_nullable_key(string schema, string expected)
    {
        FillTarget[] tables = [.. schema.Split(' ').Select(CreateTable)];

        Assert.Equal(expected, string.Concat(TableOrder.Sort(tables).Select(table => table.Name)));
    }

    private static FillTarget CreateTable(string word) =>
        new(
            word[0],
            "public",
            word[..1],
            [
                .. word[1..]
                    .Select(
                        (name, i) => new TableColumn(i, $"{name}", "int4", "int", -1, char.IsUpper(name), false, [])
                    ),
            ],
            [.. word[1..].Select((name, i) => new ForeignKey([i], char.ToLowerInvariant(name), [0]))],
            [],
            Array.Empty<string>().ToLookup(_ => 0)
        );
}
