using System.Buffers;
using System.Text;
using Dcp.Wire;

namespace Dcp.Tests.Simulation.Commits;

/// <summary>Writes one client's requests, and keeps its cache of prepared statements.</summary>
internal sealed class Driver
{
    /// <summary>The names of the statements that are known to be prepared, by text.</summary>
    private readonly Dictionary<string, string> _names = [];

    /// <summary>The statements of the last packet. An error may have kept them from being prepared.</summary>
    private readonly Dictionary<string, string> _unconfirmedNames = [];
    private int _lastNumber;

    /// <summary>Returns the request as it was sent, in which each DEALLOCATE has its final name.</summary>
    internal Request Write(IBufferWriter<byte> output, Request request)
    {
        Statement[] statements = [.. request.Statements.Select(ChooseStatementToFree)];
        if (request.Protocol == Protocol.Simple)
        {
            FrontendMessages.WriteQuery(output, string.Join("; ", statements.Select(statement => statement.Sql)));

            // Some drivers send the data without waiting. After an error, the database ignores it.
            if (statements is [{ Kind: StatementKind.Copy }])
            {
                FrontendMessages.WriteCopyData(output, "row\n"u8);
                FrontendMessages.WriteCopyDone(output);
            }
        }
        else
        {
            foreach (var statement in statements)
                WriteExtended(output, statement, isNamed: request.Protocol == Protocol.Named);
            FrontendMessages.WriteSync(output);
        }

        if (statements.Any(statement => statement is { Kind: StatementKind.Deallocate, Name: "all" }))
            _unconfirmedNames.Clear();
        return request with { Statements = statements };
    }

    internal void OnPacketAnswered(bool hasError)
    {
        foreach (var (sql, name) in hasError ? [] : _unconfirmedNames)
            _names[sql] = name;
        _unconfirmedNames.Clear();
    }

    private Statement ChooseStatementToFree(Statement statement)
    {
        if (statement.Kind != StatementKind.Deallocate || _names.Count == 0)
            return statement;
        var (sql, name) = _names.First();
        _names.Remove(sql);
        return statement with { Name = name };
    }

    private void WriteExtended(IBufferWriter<byte> output, Statement statement, bool isNamed)
    {
        var sql = statement.ParameterizedSql;
        var name = "";
        if (!isNamed || !_names.TryGetValue(sql, out name))
        {
            name = isNamed ? _unconfirmedNames[sql] = $"s{++_lastNumber}" : "";
            FrontendMessages.WriteParse(output, name, sql);
        }

        byte[][] values = statement.UsesData ? [Encoding.UTF8.GetBytes($"{statement.Token}")] : [];
        FrontendMessages.WriteBind(output, "", name, [], values, []);
        if (statement.HasRows)
            FrontendMessages.WriteDescribe(output, ObjectKind.Portal, ""u8);
        FrontendMessages.WriteExecute(output, ""u8);
    }
}
