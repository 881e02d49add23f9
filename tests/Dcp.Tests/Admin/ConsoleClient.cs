using System.Buffers;
using System.Text;
using Dcp.Wire;

namespace Dcp.Tests.Admin;

/// <summary>A test client that sends messages and parses the responses.</summary>
internal sealed class ConsoleClient(PoolerHarness harness, MemoryPeer peer)
{
    internal MemoryPeer Peer => peer;

    /// <summary>The pooler's messages before the first query.</summary>
    internal ConsoleReply LoginResponse { get; private set; } = ConsoleReply.Empty;

    internal void LogIn(string user, string database, params (string Name, string Value)[] parameters)
    {
        Send(output =>
            FrontendMessages.WriteStartupMessage(
                output,
                StartupCode.Protocol30,
                [
                    new("user", user),
                    new("database", database),
                    .. parameters.Select(p => new KeyValuePair<string, string>(p.Name, p.Value)),
                ]
            )
        );
        LoginResponse = Read();
    }

    /// <summary>Sends a query and reads the response, or as much of it as comes without time passing.</summary>
    internal ConsoleReply Query(string sql)
    {
        Send(output => FrontendMessages.WriteQuery(output, sql));
        return Read();
    }

    internal void Send(Action<IBufferWriter<byte>> write)
    {
        ArrayBufferWriter<byte> output = new();
        write(output);
        peer.Write(output.WrittenSpan);
    }

    internal ConsoleReply Read() => ConsoleReply.Parse(peer.ReadAll());

    /// <summary>Advances the clock and reads the messages that have arrived.</summary>
    internal ConsoleReply AdvanceAndRead(TimeSpan time)
    {
        harness.Transport.Advance(time);
        return Read();
    }

    /// <summary>Runs a SHOW command and returns the values of one column.</summary>
    internal string?[] QueryShowColumn(string subject, string column)
    {
        var reply = Query($"SHOW {subject}");
        var position = Array.IndexOf(reply.ColumnNames, column);
        Assert.True(position >= 0, $"SHOW {subject} has no column {column}: {string.Join(' ', reply.Columns)}");
        return [.. reply.Rows.Select(row => row[position])];
    }

    internal static string DecodeUtf8(ReadOnlySpan<byte> bytes) => Encoding.UTF8.GetString(bytes);
}
