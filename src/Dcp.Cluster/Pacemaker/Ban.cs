namespace Dcp.Cluster.Pacemaker;

/// <summary>A location constraint that keeps a resource off a node now.</summary>
/// <param name="Id">The id of the constraint, or of its rule.</param>
internal sealed record Ban(string Id, string Resource, string Node)
{
    private string ToolId => $"cli-ban-{Resource}-on-{Node}";

    /// <summary>It has the form of the ban with which <c>dcp cluster restart</c> stops dcp, and expires.</summary>
    internal bool IsForRestart => Resource == ResourceNames.PoolerClone && Id == $"{ToolId}-rule";

    internal string Remedy =>
        Id == ToolId || Id == $"{ToolId}-rule"
            ? $"crm_resource --clear --resource {Resource} --node {Node}"
            : $"cibadmin --delete --xpath \"//rsc_location[@id='{Id}' or rule/@id='{Id}']\"";
}
