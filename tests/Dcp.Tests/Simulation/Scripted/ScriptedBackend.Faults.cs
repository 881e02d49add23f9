using Dcp.Tests.Wire.Messages;
using Dcp.Wire;

namespace Dcp.Tests.Simulation.Scripted;

/// <content>The effects of <see cref="ScriptedDatabase.GetFault"/>.</content>
internal sealed partial class ScriptedBackend
{
    /// <summary>True if a fault has taken the place of the message.</summary>
    private async Task<bool> MeetFaultAsync(FrontendCode code, byte[] body)
    {
        if (_database.GetFault is null || _isSkippingToSync || GetText(code, body) is not { Length: > 0 } sql)
            return false;
        if (await MeetFaultAsync(sql) is not { } sqlState)
            return IsDisconnected;

        // A query that begins a transaction leaves it failed.
        var isQuery = code == FrontendCode.Query;
        if (isQuery && ScriptedStatement.Split(sql) is [{ Verb: "begin" }, _, ..])
            ExecuteTransactionControl("begin");
        Fail(sqlState, "told to fail");
        if (isQuery)
            WriteReady();
        _isSkippingToSync = !isQuery;
        _connection.Flush();
        return true;
    }

    /// <summary>Returns the SQLSTATE if the text has to fail.</summary>
    private async Task<string?> MeetFaultAsync(string text)
    {
        var fault = _database.GetFault?.Invoke(text);
        if (fault is ScriptedFault.Cut)
            _connection.Abort();
        if (fault is ScriptedFault.Hang hang)
            await DelayAsync(hang.Duration);
        return (fault as ScriptedFault.Failure)?.SqlState;
    }

    private string? GetText(FrontendCode code, byte[] body) =>
        code switch
        {
            FrontendCode.Query when TryParseQuery(body, out var sql) => sql,
            FrontendCode.Parse when ParseMessage.TryParse(body, out var parse) => DecodeUtf8(parse.Sql),
            FrontendCode.Execute when TryGetPortal(body, out var sql) => sql,
            _ => null,
        };
}
