using System.Runtime.InteropServices;

namespace Dcp.Net.Uring;

/// <summary>The kernel has refused an operation on the ring itself, not on a single connection.</summary>
internal sealed class UringException(string operation, int errno)
    : IOException($"{operation}: {Marshal.GetPInvokeErrorMessage(errno)}")
{
    internal int ErrorNumber => errno;
}
