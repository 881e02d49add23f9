using Dcp.Server.Pools;
using Dcp.Server.PreparedStatements;
using Dcp.Wire;

namespace Dcp.Server.Session;

/// <summary>
/// Asks the server for the settings with which it has just parsed a client's statement. dcp does not know them if a
/// function may have changed one earlier in the transaction.
/// </summary>
internal sealed class ParseSettingsProbe : InlineSettingsQuery
{
    private readonly ClientStatement _statement;
    private readonly string[] _names;

    private ParseSettingsProbe(ServerConnection server, ClientStatement statement, uint mask)
        : base(server) =>
        (_statement, _names) = (statement, [.. ParseSettings.Defaults.GetItems(mask).Select(setting => setting.Name)]);

    /// <param name="mask">The settings that matter for the statement's text.</param>
    internal static void Send(ServerConnection server, ClientStatement statement, uint mask)
    {
        ParseSettingsProbe probe = new(server, statement, mask);
        probe.OpenPortal($"SELECT {FormatCurrentValues(probe._names)}");
        probe.Fetch(1);
        probe.ClosePortal();
    }

    internal override void OnInternalRow(ReadOnlySpan<byte> body)
    {
        if (!DataRowMessage.TryParse(body, out var row) || _statement.SettingsAtParse is not { } assumed)
            return;

        _statement.SettingsAtParse = _statement.SettingsAtLastAnalysis = assumed.With(_names, row.ToStrings());
    }
}
