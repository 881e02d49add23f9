using System.Buffers.Binary;
using System.Globalization;
using System.Net;
using System.Net.Sockets;
using Dcp.Server.Config;
using Dcp.Server.Pools;
using Dcp.Server.Session;
using Dcp.Wire.Authentication;

namespace Dcp.Server.Takeover;

/// <summary>A row from PgBouncer's console. NULL is read as empty.</summary>
/// <param name="Descriptor">The row's socket.</param>
internal sealed record PgBouncerRow(IReadOnlyDictionary<string, string> Values, int Descriptor)
{
    /// <summary>The client parameters that PgBouncer keeps, with the names that databases report.</summary>
    private static readonly (string Column, string Parameter)[] s_parameterColumns =
    [
        ("client_encoding", "client_encoding"),
        ("std_strings", "standard_conforming_strings"),
        ("datestyle", "DateStyle"),
        ("timezone", "TimeZone"),
    ];

    internal string this[string column] => Values.GetValueOrDefault(column, "");

    /// <summary>
    /// The socket's descriptor number in PgBouncer. LinkedFd is that of the linked socket, or 0 if there is none.
    /// </summary>
    internal int PgBouncerFd => ParseNumber("fd");

    internal int LinkedFd => ParseNumber("link");

    /// <summary>The cancel key that the client was given. For a server, the one from the database.</summary>
    internal ulong CancelKey =>
        this["cancel"] is var text && ulong.TryParse(text, CultureInfo.InvariantCulture, out var key) ? key
        : long.TryParse(text, CultureInfo.InvariantCulture, out var signedKey) ? (ulong)signedKey
        : 0;

    /// <summary>The address of a listening socket, in the form of <see cref="ITakeoverReceiver.Listeners"/>.</summary>
    internal string GetListenerName(PoolerSettings settings)
    {
        if (this["addr"] == "unix")
            return new UnixDomainSocketEndPoint(
                Target.GetSocketPath(settings.UnixSocketDir, settings.ListenPort)
            ).ToString();
        return IPAddress.TryParse(this["addr"], out var address)
            ? new IPEndPoint(address, ParseNumber("port")).ToString()
            : "";
    }

    internal ClientTransferState ToClientState() =>
        new()
        {
            Database = this["database"],
            User = this["user"],
            StartupParameters =
            [
                .. from item in s_parameterColumns
                where this[item.Column].Length > 0
                select KeyValuePair.Create(item.Parameter, this[item.Column]),
            ],
            Parameters = ParameterValues.Empty,
            LoginParameters = ParameterValues.Empty,
            SqlPrepared = [],
            CancelKey = CancelKey,
            Age = TimeSpan.Zero,
            Secret = this["password"] is { Length: > 0 } secret ? secret : null,
            Keys =
                ParseScramKey("scram_client_key") is { } clientKey && ParseScramKey("scram_server_key") is { } serverKey
                    ? new ScramKeys(clientKey, serverKey)
                    : null,
            Statements = [],
            HasPartialParameters = true,
        };

    /// <summary>The database's process id and secret, as in a cancel request.</summary>
    internal (int ProcessId, byte[] Secret) GetServerCancelKey()
    {
        var secret = new byte[sizeof(uint)];
        BinaryPrimitives.WriteUInt32BigEndian(secret, (uint)CancelKey);
        return ((int)(CancelKey >> 32), secret);
    }

    private int ParseNumber(string column) =>
        int.TryParse(this[column], CultureInfo.InvariantCulture, out var number) ? number : 0;

    private byte[]? ParseScramKey(string column)
    {
        if (this[column] is not ['\\', 'x', .. var digits] || digits.Length != 2 * ScramKeys.KeyLength)
            return null;
        try
        {
            return Convert.FromHexString(digits);
        }
        catch (FormatException)
        {
            return null;
        }
    }
}
