using Dcp.Server.Pools;
using Dcp.Wire;

namespace Dcp.Server.Session;

/// <summary>
/// A RESET or DISCARD ALL that was bound in a batch. If the batch continues after it, dcp inserts the statements of a
/// <see cref="StartupRestore"/> there. The database then commits or undoes them together with the RESET.
/// </summary>
/// <param name="portal">The name with its terminator; empty if it is unknown.</param>
internal sealed class BatchReset(ServerConnection server, byte[] portal, ParameterValues lost, string[] restoreSql)
    : InlineQuery(server)
{
    private bool _isExecuted;

    /// <summary>Acts before a later message of the batch. False once nothing is left to do.</summary>
    internal bool OnNextMessage(ReadOnlySpan<byte> input, StartupDefaults defaults)
    {
        var type = (FrontendCode)input[0];
        if (type is FrontendCode.Flush or FrontendCode.Sync)
            return type == FrontendCode.Flush;

        if (!_isExecuted)
        {
            _isExecuted = type == FrontendCode.Execute && MayNamePortal(input[MessageScanner.HeaderSize..]);
            return _isExecuted || type == FrontendCode.Describe;
        }

        foreach (var sql in restoreSql)
            Own.Run(sql);

        defaults.OnRestoredInRequest(lost.Names);
        return false;
    }

    private bool MayNamePortal(ReadOnlySpan<byte> body) => body.StartsWith(portal) || portal.AsSpan().StartsWith(body);
}
