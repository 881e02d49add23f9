using System.Globalization;
using System.Reflection;
using Xunit.v3;

namespace Dcp.Tests.Simulation;

/// <summary>
/// Decides where a <see cref="World"/> splits messages. The split points depend only on the test's name and on
/// <c>DCP_SPLIT_SEED</c>, so a failure repeats. Set the variable to any number to try other split points.
/// </summary>
internal static class Splitting
{
    private static readonly int s_baseSeed = int.Parse(
        Environment.GetEnvironmentVariable("DCP_SPLIT_SEED") ?? "0",
        CultureInfo.InvariantCulture
    );

    /// <summary>Null if the current test splits nothing. Avoids GetHashCode, which differs between processes.</summary>
    internal static int? GetSeed() =>
        IsMarked<WholeMessagesAttribute>()
            ? null
            : (TestContext.Current.Test?.TestDisplayName ?? "").Aggregate(s_baseSeed, (hash, letter) =>
                (hash * 31) + letter
            );

    internal static bool SplitsRequests() => !IsMarked<WholeRequestsAttribute>();

    private static bool IsMarked<T>()
        where T : Attribute =>
        TestContext.Current.TestMethod is IXunitTestMethod { Method: var method }
        && (method.GetCustomAttribute<T>() ?? method.DeclaringType!.GetCustomAttribute<T>()) is not null;
}

/// <summary>In this test's world, only responses are split. A world with a seed still splits everything.</summary>
[AttributeUsage(AttributeTargets.Class | AttributeTargets.Method)]
internal sealed class WholeRequestsAttribute(string reason) : Attribute
{
    public string Reason => reason;
}

/// <summary>In this test's world, nothing is split. A world with a seed still splits everything.</summary>
[AttributeUsage(AttributeTargets.Class | AttributeTargets.Method)]
internal sealed class WholeMessagesAttribute(string reason) : Attribute
{
    public string Reason => reason;
}
