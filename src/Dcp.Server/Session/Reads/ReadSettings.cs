using System.Text;
using Dcp.Server.Pools;
using Dcp.Server.Sql;
using Dcp.Server.Targets;
using Dcp.Wire;

namespace Dcp.Server.Session;

/// <summary>
/// A client's settings for its reads, which follow it like all others: <c>dcp.reads</c> chooses a place for all of its
/// requests, clients with the same <c>dcp.session</c> see each other's writes, and <c>dcp.min_position</c> is a
/// position in the log that the client's reads must include.
/// </summary>
/// <param name="Session">Index in <see cref="SharedWrites"/>; -1 for none.</param>
/// <param name="LeastPosition">The minimum position; 0 for none. No standby has the highest number, which stands for an
/// unreadable position.</param>
internal sealed record ReadSettings(int Session, ulong LeastPosition)
{
    private const string Position = "dcp.min_position";
    private const string Name = "dcp.session";
    private const string Place = "dcp.reads";

    internal static ReadSettings None { get; } = new(-1, 0);

    /// <summary>The client has requested a standby, or the primary; null if it has not chosen.</summary>
    internal bool? WantsStandby { get; private init; }

    /// <summary>Transactions only read unless they say otherwise.</summary>
    internal bool IsReadOnly { get; private init; }

    /// <summary>Transactions are serializable, which standbys do not support.</summary>
    internal bool IsSerializable { get; private init; }

    /// <summary>Transactions keep the snapshot of their first statement.</summary>
    internal bool IsRepeatable { get; private init; }

    internal static ReadSettings Of(ParameterValues settings, string database) =>
        new(
            settings[Name] is { Length: > 0 } name ? SharedWrites.PlaceOf($"{database} {name}") : -1,
            settings[Position] is not { Length: > 0 } position ? 0
                : LogPosition.TryParse(position, out var least) ? least
                : ulong.MaxValue
        )
        {
            WantsStandby = settings[Place] switch
            {
                "standby" => true,
                "primary" => false,
                _ => null,
            },
            IsReadOnly = settings["default_transaction_read_only"] == "on",
            IsRepeatable = settings["default_transaction_isolation"] == "repeatable read",
            IsSerializable = settings["default_transaction_isolation"] == "serializable",
        };

    /// <summary>
    /// The error for a SET of one of dcp's own settings that has no such value, or of one that does not exist. The
    /// database would accept any. Null for all other texts.
    /// </summary>
    internal static ErrorFields? RefusalOf(ReadOnlySpan<byte> sql)
    {
        SqlReader reader = new(sql);
        if (!reader.Read() || !reader.Is("set"u8) || !reader.Read())
            return null;
        if (reader.Is("session"u8) || reader.Is("local"u8))
            reader.Read();
        if (!reader.Names("dcp"u8) || !reader.Read() || !reader.IsSymbol('.') || !reader.Read() || !reader.IsName)
            return null;
        var name = $"dcp.{reader.Name}";
        // Behind the equals sign or TO.
        reader.Read();
        reader.Read();
        var value = Encoding.UTF8.GetString(reader.Token);
        if (value.Length == 0 || reader.Is("default"u8))
            return null;
        return name switch
        {
            Name => null,
            Place when value is "primary" or "standby" => null,
            Place => Invalid(name, value, "Available values: primary, standby."),
            Position when LogPosition.TryParse(value, out _) => null,
            Position => Invalid(
                name,
                value,
                "The value must be a WAL position such as 16/B374D848. "
                    + $"SHOW {PositionRequest.Setting} returns it in the session that did the write."
            ),
            _ => ErrorFields.Create(
                "ERROR",
                SqlState.UndefinedObject,
                $"unrecognized configuration parameter \"{name}\"",
                null,
                $"The available parameters are {Place}, {Name} and {Position}."
            ),
        };
    }

    private static ErrorFields Invalid(string name, string value, string hint) =>
        ErrorFields.Create(
            "ERROR",
            SqlState.InvalidParameterValue,
            $"invalid value for parameter \"{name}\": \"{value}\"",
            null,
            hint
        );
}
