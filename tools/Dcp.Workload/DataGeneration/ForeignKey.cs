namespace Dcp.Workload.DataGeneration;

/// <summary>A foreign key.</summary>
/// <param name="Columns">Numbers of the referencing columns.</param>
/// <param name="ReferencedTableId">OID of the referenced table.</param>
/// <param name="ReferencedColumns">Numbers of the referenced columns, in the same order.</param>
internal sealed record ForeignKey(
    IReadOnlyList<int> Columns,
    long ReferencedTableId,
    IReadOnlyList<int> ReferencedColumns
);
