namespace Dcp.Cli.Top;

/// <summary>The sort orders of pools.</summary>
internal enum TopOrder
{
    Waiting,
    Transactions,
    Clients,
    Name,
}
