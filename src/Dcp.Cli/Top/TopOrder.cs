namespace Dcp.Cli.Top;

/// <summary>The sort orders of pools.</summary>
internal enum TopOrder
{
    Waiting,
    Transactions,
    Clients,
    Name,
}

internal static class TopOrderLabels
{
    internal static string ToLabel(this TopOrder order) =>
        order switch
        {
            TopOrder.Waiting => "waiting",
            TopOrder.Transactions => "transactions",
            TopOrder.Clients => "clients",
            TopOrder.Name => "name",
            _ => throw new ArgumentOutOfRangeException(nameof(order)),
        };
}
