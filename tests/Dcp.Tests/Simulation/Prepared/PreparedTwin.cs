using System.Buffers;
using System.Text;
using Dcp.Wire;

namespace Dcp.Tests.Simulation;

/// <summary>
/// Two clients that send the same random requests, one to the pooler and one to the database, and must receive the same
/// responses.
/// </summary>
/// <param name="usesTransactions">Whether the requests include <c>begin</c>, rather than <c>deallocate all</c>.</param>
internal sealed class PreparedTwin(System.Random random, bool usesTransactions, SimClient pooled, SimClient direct)
{
    private static readonly string[] s_statementNames = ["a", "b", "c", new string('n', 80)];

    private static readonly string[] s_commonSqlTexts =
    [
        "echo one",
        "echo two $1",
        "echo three $1 $2",
        "echo four",
        "",
        "bad",
        "fail 22012",
        "commit",
        "rollback",
        "rows 2 700",
    ];

    private readonly string[] _sqlTexts =
    [
        .. s_commonSqlTexts,
        .. usesTransactions ? ["begin"] : (string[])["deallocate all", "discard all"],
    ];

    private bool _hasUnnamedStatement;
    private int _expectedResponses;

    internal SimClient PooledClient { get; } = pooled;

    internal SimClient DirectClient { get; } = direct;

    internal bool HasAllResponses =>
        PooledClient.ResponseCount == _expectedResponses && DirectClient.ResponseCount == _expectedResponses;

    internal List<string> SentMessages { get; } = [];

    /// <summary>Sends one random request on both connections, in pieces of random size.</summary>
    internal void SendRandomRequest()
    {
        ArrayBufferWriter<byte> output = new();
        switch (random.Next(12))
        {
            case 0 or 1:
                WriteQuery(output, NextSql);
                break;
            case 2:
                WriteQuery(
                    output,
                    random.Next(3) == 0 ? $"echo before;{NextExecuteSql};{NextExecuteSql}" : NextExecuteSql
                );
                break;
            case 3:
                RecordSent($"P '' {s_commonSqlTexts[1]}; S");
                FrontendMessages.WriteParse(output, "", s_commonSqlTexts[1]);
                WriteSync(output);
                _hasUnnamedStatement = true;
                break;
            default:
                WriteRandomBatch(output);
                break;
        }

        Send(DirectClient, output.WrittenSpan);
        Send(PooledClient, output.WrittenSpan);
    }

    /// <summary>Ends any open transaction on both connections.</summary>
    internal void SendRollback()
    {
        ArrayBufferWriter<byte> output = new();
        WriteQuery(output, "rollback");
        Send(DirectClient, output.WrittenSpan);
        Send(PooledClient, output.WrittenSpan);
    }

    private string NextSql => _sqlTexts[random.Next(_sqlTexts.Length)];

    /// <summary>A SQL statement that uses a protocol-level prepared statement.</summary>
    private string NextExecuteSql => $"execute {s_statementNames[random.Next(3)]}";

    private void WriteRandomBatch(ArrayBufferWriter<byte> output)
    {
        var hasUnnamed = _hasUnnamedStatement;
        for (var i = random.Next(1, 9); i > 0; i--)
        {
            var name =
                random.Next(4) == 0 && hasUnnamed ? ""
                : random.Next(8) == 0 ? "user"
                : s_statementNames[random.Next(s_statementNames.Length)];
            switch (random.Next(10))
            {
                case 0 or 1:
                    if (random.Next(4) == 0)
                        name = "";
                    if (name.Length == 0)
                        (hasUnnamed, _hasUnnamedStatement) = (true, false);
                    var text = name == "user" || (name.Length == 0 && random.Next(5) == 0) ? NextExecuteSql : NextSql;
                    RecordSent($"P '{name}' {text}");
                    FrontendMessages.WriteParse(output, name, text);
                    break;
                case 2 or 3 or 4 or 5:
                    var values = Enumerable
                        .Range(0, random.Next(3))
                        .Select(_ => Encoding.ASCII.GetBytes(new string('v', random.Next(40))))
                        .ToArray();
                    RecordSent($"B '{name}' {values.Length}; E");
                    FrontendMessages.WriteBind(output, "", name, [], values, []);
                    FrontendMessages.WriteExecute(output, ""u8);
                    break;
                case 6:
                    RecordSent($"D '{name}'");
                    FrontendMessages.WriteDescribe(output, ObjectKind.Statement, Encoding.ASCII.GetBytes(name));
                    break;
                case 7 when name.Length > 0:
                    RecordSent($"C '{name}'");
                    FrontendMessages.WriteClose(output, ObjectKind.Statement, Encoding.ASCII.GetBytes(name));
                    break;
                case 8:
                    FrontendMessages.WriteFlush(output);
                    break;
                default:
                    FrontendMessages.WriteDescribe(output, ObjectKind.Portal, ""u8);
                    break;
            }
        }

        WriteSync(output);
    }

    private void WriteQuery(ArrayBufferWriter<byte> output, string text)
    {
        RecordSent($"Q {text}");
        FrontendMessages.WriteQuery(output, text);
        _hasUnnamedStatement = false;
        _expectedResponses++;
    }

    private void WriteSync(ArrayBufferWriter<byte> output)
    {
        RecordSent("S");
        FrontendMessages.WriteSync(output);
        _expectedResponses++;
    }

    private void RecordSent(string description) => SentMessages.Add(description);

    private void Send(SimClient client, ReadOnlySpan<byte> bytes)
    {
        while (!bytes.IsEmpty)
        {
            var chunkLength = Math.Min(bytes.Length, random.Next(1, 60));
            client.SendBytes(bytes[..chunkLength]);
            bytes = bytes[chunkLength..];
            if (random.Next(3) == 0)
                client.RunWorld();
        }
    }
}
