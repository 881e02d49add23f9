namespace Dcp.Server.Cluster.SharedLimits;

/// <summary>Divides an amount fairly: those that want little get it, and the others get equal parts.</summary>
internal static class FairShare
{
    /// <summary>
    /// The parts, none larger than wanted. Any remainder goes to the first ones. The result only depends on the
    /// numbers, so it is the same on all nodes.
    /// </summary>
    internal static int[] Divide(long available, IReadOnlyList<int> demands)
    {
        var shares = new int[demands.Count];
        var unsatisfied = Enumerable.Range(0, demands.Count).Where(i => demands[i] > 0).ToList();
        while (available > 0 && unsatisfied.Count > 0)
        {
            var perShare = Math.Max(1, available / unsatisfied.Count);
            foreach (var i in unsatisfied)
            {
                var extra = (int)Math.Min(Math.Min(perShare, demands[i] - shares[i]), available);
                shares[i] += extra;
                available -= extra;
            }

            unsatisfied.RemoveAll(i => shares[i] == demands[i]);
        }

        return shares;
    }
}
