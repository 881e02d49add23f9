using System.Runtime.CompilerServices;

namespace Dcp.Server.Targets;

/// <summary>
/// The numbers of the running transactions in a <see cref="TransactionSnapshot"/>, followed by zeros. The size is
/// fixed, because a position query must not allocate.
/// </summary>
[InlineArray(Capacity)]
internal struct RunningTransactions : IEquatable<RunningTransactions>
{
    internal const int Capacity = 32;

    private long _first;

    public readonly bool Equals(RunningTransactions other) => ((ReadOnlySpan<long>)this).SequenceEqual(other);

    public override readonly bool Equals(object? obj) => obj is RunningTransactions other && Equals(other);

    public override readonly int GetHashCode() => this[0].GetHashCode();
}
