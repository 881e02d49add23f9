using System.Diagnostics;
using System.Reflection;

namespace Dcp.Tests;

internal static class OptimizedBuild
{
    /// <summary>Skips a test that counts allocations in a Debug build, where every async call allocates.</summary>
    internal static void Require() =>
        Assert.SkipWhen(
            typeof(OptimizedBuild).Assembly.GetCustomAttribute<DebuggableAttribute>()
                is { IsJITOptimizerDisabled: true },
            "allocations are counted only with -c Release"
        );
}
