using System.Text;
using Dcp.Server.Pools;
using Dcp.Server.Sql;
using Dcp.Server.Targets;
using Dcp.Wire;

namespace Dcp.Server.Session;

/// <summary>
/// A client's settings for its reads, which are tracked like any other setting: <c>dcp.reads</c> chooses a route for
/// all of its requests, clients with the same <c>dcp.session</c> see each other's writes, and <c>dcp.min_position</c>
/// is a WAL position that the client's reads must include.
/// </summary>
/// <param name="SessionSlot">Index in <see cref="SharedWriteTimes"/>; -1 for none.</param>
/// <param name="MinPosition">The minimum position; 0 for none. An invalid position becomes the maximum value, which no
/// standby reaches.</param>
internal sealed record ReadSettings(int SessionSlot, ulong MinPosition)
{
    private const string MinPositionSetting = "dcp.min_position";
    private const string SessionSetting = "dcp.session";
    private const string ReadsSetting = "dcp.reads";

    internal static ReadSettings None { get; } = new(-1, 0);

    /// <summary>The client has requested a standby, or the primary; null if it has not chosen.</summary>
    internal bool? WantsStandby { get; private init; }

    /// <summary>Transactions only read unless they say otherwise.</summary>
    internal bool IsReadOnly { get; private init; }

    /// <summary>Transactions are serializable, which standbys do not support.</summary>
    internal bool IsSerializable { get; private init; }

    /// <summary>Transactions keep the snapshot of their first statement.</summary>
    internal bool IsRepeatableRead { get; private init; }

    internal static ReadSettings From(ParameterValues settings, string database) =>
        new(
            settings[SessionSetting] is { Length: > 0 } name ? SharedWriteTimes.GetSlot($"{database} {name}") : -1,
            settings[MinPositionSetting] is not { Length: > 0 } position ? 0
                : WalPosition.TryParse(position, out var minPosition) ? minPosition
                : ulong.MaxValue
        )
        {
            WantsStandby = settings[ReadsSetting] switch
            {
                "standby" => true,
                "primary" => false,
                _ => null,
            },
            IsReadOnly = settings["default_transaction_read_only"] == "on",
            IsRepeatableRead = settings["default_transaction_isolation"] == "repeatable read",
            IsSerializable = settings["default_transaction_isolation"] == "serializable",
        };

    /// <summary>
    /// The error for a SET of one of dcp's own settings that has no such value, or of one that does not exist. The
    /// database would accept any. Null for all other texts.
    /// </summary>
    internal static ErrorFields? GetRejection(ReadOnlySpan<byte> sql)
    {
        SqlLexer lexer = new(sql);
        if (!lexer.Read() || !lexer.Is("set"u8) || !lexer.Read())
            return null;
        if (lexer.Is("session"u8) || lexer.Is("local"u8))
            lexer.Read();
        if (!lexer.IsNamed("dcp"u8) || !lexer.Read() || !lexer.IsSymbol('.') || !lexer.Read() || !lexer.IsName)
            return null;
        var name = $"dcp.{lexer.Name}";
        // Skips the equals sign or TO.
        lexer.Read();
        lexer.Read();
        var value = Encoding.UTF8.GetString(lexer.Token);
        if (value.Length == 0 || lexer.Is("default"u8))
            return null;
        return name switch
        {
            SessionSetting => null,
            ReadsSetting when value is "primary" or "standby" => null,
            ReadsSetting => CreateInvalidValueError(name, value, "Available values: primary, standby."),
            MinPositionSetting when WalPosition.TryParse(value, out _) => null,
            MinPositionSetting => CreateInvalidValueError(
                name,
                value,
                "The value must be a WAL position such as 16/B374D848. "
                    + $"SHOW {WalPositionRequest.SettingName} returns it in the session that did the write."
            ),
            _ => ErrorFields.Create(
                "ERROR",
                SqlState.UndefinedObject,
                $"unrecognized configuration parameter \"{name}\"",
                null,
                $"The available parameters are {ReadsSetting}, {SessionSetting} and {MinPositionSetting}."
            ),
        };
    }

    private static ErrorFields CreateInvalidValueError(string name, string value, string hint) =>
        ErrorFields.Create(
            "ERROR",
            SqlState.InvalidParameterValue,
            $"invalid value for parameter \"{name}\": \"{value}\"",
            null,
            hint
        );
}
