using System.Buffers.Binary;
using System.Net;
using Dcp.Net;
using Dcp.Wire;

namespace Dcp.Bench.Overload;

/// <summary>
/// A connection to a pooler with trust authentication. Thousands of these time out per second, so nothing here throws
/// or switches threads; a regular driver would use more CPU than the pooler. Deadlines are timestamps. Use it only on
/// its reactor.
/// </summary>
internal sealed class OverloadClient
{
    private readonly Connection _connection;
    private readonly Signal _signal;
    private byte[] _cancelKey = [];
    private bool _hasFailed;

    private OverloadClient(Connection connection)
    {
        _connection = connection;
        connection.Owner = _signal = new Signal(connection.Reactor);
    }

    internal bool IsAlive => _connection.IsAlive;

    /// <summary>The last response left a transaction open.</summary>
    internal bool IsInTransaction { get; private set; }

    /// <summary>Connects and logs in. Returns null on failure or timeout.</summary>
    internal static async Task<OverloadClient?> LogInAsync(
        Reactor reactor,
        EndPoint poolerAddress,
        IReadOnlyList<KeyValuePair<string, string>> startupParameters,
        long expiresAt
    )
    {
        if (await ConnectAsync(reactor, poolerAddress, expiresAt) is not { } client)
            return null;
        FrontendMessages.WriteStartupMessage(client._connection, StartupCode.Protocol30, [.. startupParameters]);
        if (await client.ReadResponseAsync(expiresAt) == true)
            return client;
        client.Close();
        return null;
    }

    /// <summary>Returns true on success, false on an error or disconnect, and null on timeout.</summary>
    internal Task<bool?> QueryAsync(string sql, long expiresAt)
    {
        _hasFailed = false;
        FrontendMessages.WriteQuery(_connection, sql);
        return ReadResponseAsync(expiresAt);
    }

    /// <summary>
    /// Cancels the way drivers do: waits for the cancel connection to close, then for the statement's response. Returns
    /// false if none arrives.
    /// </summary>
    internal async Task<bool> CancelAsync(EndPoint poolerAddress, long expiresAt)
    {
        if (await ConnectAsync(_signal.Reactor, poolerAddress, expiresAt) is not { } cancelClient)
            return false;
        var processId = BinaryPrimitives.ReadInt32BigEndian(_cancelKey);
        FrontendMessages.WriteCancelRequest(cancelClient._connection, processId, _cancelKey.AsSpan(sizeof(int)));
        await cancelClient.ReadResponseAsync(expiresAt);
        cancelClient.Close();
        return await ReadResponseAsync(expiresAt) is not null;
    }

    internal void Close() => _connection.Close();

    private static async Task<OverloadClient?> ConnectAsync(Reactor reactor, EndPoint poolerAddress, long expiresAt)
    {
        var timeout = reactor.Elapsed(reactor.Now, Math.Max(expiresAt, reactor.Now)) + TimeSpan.FromMilliseconds(1);
        var result = await reactor.ConnectAsync(poolerAddress, SocketSettings.Default, timeout);
        return result.Connection is { } connection ? new OverloadClient(connection) : null;
    }

    private async Task<bool?> ReadResponseAsync(long expiresAt)
    {
        _connection.Flush();
        using Deadline deadline = new(_signal, _signal.Reactor.Elapsed(_signal.Reactor.Now, expiresAt));
        while (!ReadUntilReady())
        {
            if (!_connection.IsAlive)
                return false;
            if (deadline.IsExpired)
                return null;
            await _signal.WaitAsync();
        }

        return !_hasFailed;
    }

    /// <summary>Consumes the complete messages received so far. Returns true at ReadyForQuery.</summary>
    private bool ReadUntilReady()
    {
        while (_connection.Input is { Length: >= MessageScanner.HeaderSize } input)
        {
            var length = BinaryPrimitives.ReadInt32BigEndian(input[1..]) + 1;
            if (input.Length < length)
                break;
            var code = (BackendCode)input[0];
            _hasFailed |= code == BackendCode.ErrorResponse;
            if (code == BackendCode.BackendKeyData)
                _cancelKey = input[MessageScanner.HeaderSize..length].ToArray();
            if (code == BackendCode.ReadyForQuery)
                IsInTransaction = input[length - 1] != (byte)TransactionStatus.Idle;
            _connection.Consume(length);
            if (code == BackendCode.ReadyForQuery)
                return true;
        }

        return false;
    }
}
