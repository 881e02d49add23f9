using Dcp.Server.PreparedStatements;
using Dcp.Tests.Simulation;
using Dcp.Wire;

namespace Dcp.Tests.PreparedStatements;

public sealed class ResultShapeTests
{
    private const int HeaderLength = 5;

    private static readonly FieldDescription s_idColumn = new("id", 23, TypeSize: 4);
    private static readonly FieldDescription s_nameColumn = new("name", 1043, TypeModifier: 24);

    [Fact]
    public void The_same_columns_and_parameters_have_the_same_shape()
    {
        Assert.Equal(GetShape([23], s_idColumn, s_nameColumn), GetShape([23], s_idColumn, s_nameColumn));
        Assert.NotEqual(ResultShape.Unknown, GetShape([], s_idColumn));
    }

    [Fact]
    public void Another_name_type_modifier_or_order_is_another_shape()
    {
        long[] shapes =
        [
            GetShape([], s_idColumn, s_nameColumn),
            GetShape([], s_nameColumn, s_idColumn),
            GetShape([], s_idColumn),
            GetShape([], s_idColumn with { Name = "ID" }, s_nameColumn),
            GetShape([], s_idColumn with { TypeOid = 20 }, s_nameColumn),
            GetShape([], s_idColumn, s_nameColumn with { TypeModifier = 34 }),
            GetShape([], s_idColumn, s_nameColumn with { TypeModifier = -1 }),
            GetShape([], s_idColumn, s_nameColumn, s_nameColumn),
            GetShape([23], s_idColumn, s_nameColumn),
            GetShape([25], s_idColumn, s_nameColumn),
            GetShape([23, 23], s_idColumn, s_nameColumn),
            GetShape([]),
            ResultShape.FromParameters(EncodeParameters()),
            ResultShape.FromParameters(EncodeParameters(23)),
            ResultShape.Unknown,
        ];

        Assert.Equal(shapes.Length - 1, shapes.Distinct().Count());
        // A result without columns is read as none.
        Assert.Equal(GetShape([]), ResultShape.FromParameters(EncodeParameters()));
    }

    /// <summary>A table that was created again, or one of another schema, has the same result.</summary>
    [Fact]
    public void The_table_that_a_column_comes_from_does_not_matter() =>
        Assert.Equal(GetShape([], s_idColumn), GetShape([], s_idColumn with { TableOid = 16400, ColumnNumber = 3 }));

    [Fact]
    public void A_description_that_cannot_be_read_is_not_compared()
    {
        var description = EncodeColumns(s_idColumn, s_nameColumn);
        var firstColumnEnd = EncodeColumns(s_idColumn).Length;
        foreach (var length in Enumerable.Range(0, description.Length).Except([sizeof(short), firstColumnEnd]))
        {
            var truncated = description.AsSpan(0, length);
            Assert.Equal(ResultShape.TooLong, ResultShape.WithColumns(ResultShape.NoResult, truncated, out _));
        }

        Assert.True(ResultShape.Matches(ResultShape.TooLong, GetShape([], s_idColumn)));
        Assert.True(ResultShape.Matches(GetShape([], s_idColumn), ResultShape.TooLong));
    }

    private static long GetShape(int[] parameters, params FieldDescription[] columns) =>
        ResultShape.WithColumns(
            ResultShape.FromParameters(EncodeParameters(parameters)),
            EncodeColumns(columns),
            out _
        );

    private static byte[] EncodeParameters(params int[] types) =>
        MessageBytes.From(output => ServerMessages.WriteParameterDescription(output, types))[HeaderLength..];

    private static byte[] EncodeColumns(params FieldDescription[] columns) =>
        MessageBytes.From(output => BackendMessages.WriteRowDescription(output, columns))[HeaderLength..];
}
