using Dcp.Server.PreparedStatements;
using Dcp.Tests.Simulation;
using Dcp.Wire;

namespace Dcp.Tests.PreparedStatements;

public sealed class ResultShapeTests
{
    private const int HeaderLength = 5;

    private static readonly FieldDescription s_id = new("id", 23, TypeSize: 4);
    private static readonly FieldDescription s_name = new("name", 1043, TypeModifier: 24);

    [Fact]
    public void The_same_columns_and_parameters_have_the_same_shape()
    {
        Assert.Equal(GetShape([23], s_id, s_name), GetShape([23], s_id, s_name));
        Assert.NotEqual(ResultShape.Unknown, GetShape([], s_id));
    }

    [Fact]
    public void Another_name_type_modifier_or_order_is_another_shape()
    {
        long[] shapes =
        [
            GetShape([], s_id, s_name),
            GetShape([], s_name, s_id),
            GetShape([], s_id),
            GetShape([], s_id with { Name = "ID" }, s_name),
            GetShape([], s_id with { TypeOid = 20 }, s_name),
            GetShape([], s_id, s_name with { TypeModifier = 34 }),
            GetShape([], s_id, s_name with { TypeModifier = -1 }),
            GetShape([], s_id, s_name, s_name),
            GetShape([23], s_id, s_name),
            GetShape([25], s_id, s_name),
            GetShape([23, 23], s_id, s_name),
            GetShape([]),
            ResultShape.FromParameters(Parameters()),
            ResultShape.FromParameters(Parameters(23)),
            ResultShape.Unknown,
        ];

        Assert.Equal(shapes.Length - 1, shapes.Distinct().Count());
        // A result without columns is read as none.
        Assert.Equal(GetShape([]), ResultShape.FromParameters(Parameters()));
    }

    /// <summary>A table that was created again, or one of another schema, has the same result.</summary>
    [Fact]
    public void The_table_that_a_column_comes_from_does_not_matter() =>
        Assert.Equal(GetShape([], s_id), GetShape([], s_id with { TableOid = 16400, ColumnNumber = 3 }));

    [Fact]
    public void A_description_that_cannot_be_read_is_not_compared()
    {
        var whole = Columns(s_id, s_name);
        var firstColumnEnd = Columns(s_id).Length;
        foreach (var length in Enumerable.Range(0, whole.Length).Except([sizeof(short), firstColumnEnd]))
        {
            var part = whole.AsSpan(0, length);
            Assert.Equal(ResultShape.TooLong, ResultShape.WithColumns(ResultShape.NoResult, part));
        }

        Assert.True(ResultShape.Matches(ResultShape.TooLong, GetShape([], s_id)));
        Assert.True(ResultShape.Matches(GetShape([], s_id), ResultShape.TooLong));
    }

    private static long GetShape(int[] parameters, params FieldDescription[] columns) =>
        ResultShape.WithColumns(ResultShape.FromParameters(Parameters(parameters)), Columns(columns));

    private static byte[] Parameters(params int[] types) =>
        MessageBytes.From(output => ServerMessages.WriteParameterDescription(output, types))[HeaderLength..];

    private static byte[] Columns(params FieldDescription[] columns) =>
        MessageBytes.From(output => BackendMessages.WriteRowDescription(output, columns))[HeaderLength..];
}
