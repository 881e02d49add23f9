using System.Security.Cryptography;
using System.Text;

namespace Dcp.SystemTests.Support;

/// <summary>
/// Runs half of the tests on sockets, and leaves the others to <c>transport = auto</c>. A test's name decides, so it
/// has the same transport when it runs alone. <c>DCP_TEST_SWAP_TRANSPORTS=1</c> swaps the halves, and
/// <c>DCP_TRANSPORT</c> chooses for all tests. A transport in a test's own configuration overrides both.
/// </summary>
internal static class TransportSplit
{
    /// <summary>The words before the current test's dcp command.</summary>
    public static string[] CommandPrefix =>
        !IsSet("DCP_TRANSPORT") && IsInFirstHalf != IsSet("DCP_TEST_SWAP_TRANSPORTS")
            ? ["/usr/bin/env", "DCP_TRANSPORT=sockets"]
            : [];

    private static bool IsInFirstHalf => SHA256.HashData(Encoding.UTF8.GetBytes(TestName))[0] % 2 == 0;

    /// <summary>A fixture has only a class, or not even that.</summary>
    private static string TestName =>
        $"{TestContext.Current.TestClass?.TestClassName}.{TestContext.Current.TestMethod?.MethodName}";

    private static bool IsSet(string variable) => !string.IsNullOrEmpty(Environment.GetEnvironmentVariable(variable));
}
