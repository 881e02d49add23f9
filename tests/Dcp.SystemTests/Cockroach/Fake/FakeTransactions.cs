using System.Buffers;
using System.Buffers.Binary;
using System.Text;
using System.Text.RegularExpressions;
using Dcp.Wire;

namespace Dcp.SystemTests.Cockroach.Fake;

/// <summary>
/// Imitates how CockroachDB's transactions differ from PostgreSQL's, as its documentation describes them:
/// <list type="bullet">
/// <item>SET and RESET survive errors and rollbacks (known limitations, issues 69396 and 148766). They are repeated at
/// the end of the request that undid them. So is a lone set_config, but not one inside a function.</item>
/// <item>A schema change first commits the transaction block (autocommit_before_ddl). Without that setting, COMMIT and
/// ROLLBACK outside a block are errors.</item>
/// <item>SET LOCAL does nothing outside a block, even among several statements (release notes of 21.2).</item>
/// <item>A statement with AS OF SYSTEM TIME is refused in a block. Elsewhere it reads the present data, but its
/// now() is that of a follower read.</item>
/// </list>
/// It must see the response to one request before the next request, so it cannot serve a batch that contains a Query.
/// </summary>
internal sealed partial class FakeTransactions(FakeVersion version, TimeSpan followerReadAge)
{
    private const string InternalStatementName = "dcp_stand_in_commit";
    private const string InlineReplayMarker = "replay";

    private readonly Dictionary<string, string> _sqlByStatement = [];
    private readonly Dictionary<string, string> _sqlByPortal = [];

    /// <summary>An entry for each outstanding ParseComplete, BindComplete, CloseComplete and command tag.</summary>
    private readonly Queue<(string Sql, bool IsHidden)> _expectedResponses = [];

    /// <summary>The changes of settings that PostgreSQL may still undo.</summary>
    private readonly List<string> _settingChanges = [];

    /// <summary>ParameterStatus messages held back until the setting changes have been replayed.</summary>
    private readonly Dictionary<string, byte[]> _heldParameterStatuses = [];

    private string? _tracingSql;
    private bool _isInBlock;
    private bool _hasFailed;
    private bool _needsSettingReplay;
    private bool _isReplayingSettings;

    /// <summary>Writes a client's message for PostgreSQL.</summary>
    internal void Forward(ReadOnlySpan<byte> message, IBufferWriter<byte> serverOutput)
    {
        switch ((char)message[0])
        {
            case 'Q':
                var sql = FakeMessages.ReadText(message, 5);
                var translated = RewriteQuery(RewriteHistorical(sql));
                serverOutput.Write(translated == sql ? message : FakeMessages.Create('Q', translated));
                return;
            case 'P':
                var (name, text) = ReadFirstTwoStrings(message);
                if (RewriteHistorical(text) is var present && present != text)
                    message = FakeMessages.Create(
                        'P',
                        (byte[])
                            [
                                .. Encoding.UTF8.GetBytes($"{name}\0{present}"),
                                .. message[(6 + Encoding.UTF8.GetByteCount(name + text))..],
                            ]
                    );
                _sqlByStatement[name] = SplitStatements(text).FirstOrDefault("");
                _expectedResponses.Enqueue(("", false));
                break;
            case 'B':
                var (portal, statement) = ReadFirstTwoStrings(message);
                _sqlByPortal[portal] = InlineBindValues(_sqlByStatement.GetValueOrDefault(statement, ""), message);
                if (TryAutocommitBefore(_sqlByPortal[portal]))
                    WriteCommit(serverOutput);

                _expectedResponses.Enqueue(("", false));
                break;
            case 'E':
                ExpectCommandTag(_sqlByPortal.GetValueOrDefault(FakeMessages.ReadText(message, 5), ""));
                break;
            case 'C':
                _expectedResponses.Enqueue(("", false));
                break;
        }

        serverOutput.Write(message);
    }

    /// <summary>Checks whether the client gets a message other than ReadyForQuery.</summary>
    internal bool ShouldForward(ReadOnlySpan<byte> message)
    {
        var type = (char)message[0];
        if (type == 'S' && (_needsSettingReplay || _isReplayingSettings || _heldParameterStatuses.Count > 0))
        {
            _heldParameterStatuses[FakeMessages.ReadText(message, 5)] = message.ToArray();
            return false;
        }

        if (_isReplayingSettings)
            return false;

        _needsSettingReplay |= type == 'E' && _settingChanges.Count > 0;
        if (type is not ('1' or '2' or '3' or 'C' or 'I' or 's') || !_expectedResponses.TryDequeue(out var expected))
            return true;

        if (type == 'C')
            OnCommandComplete(expected.Sql, FakeMessages.ReadText(message, 5));

        return !expected.IsHidden;
    }

    /// <summary>Handles a ReadyForQuery. Returns a query to run before the client gets one, or null.</summary>
    /// <param name="reports">The ParameterStatus messages that were held back.</param>
    internal string? OnReady(char status, out byte[][] reports)
    {
        reports = [];
        _expectedResponses.Clear();
        (_isInBlock, _hasFailed) = (status != 'I', status == 'E');
        if (_hasFailed)
            return null;

        (_isReplayingSettings, _needsSettingReplay) = (_needsSettingReplay, false);
        if (_isReplayingSettings)
            return string.Join("\n;", _settingChanges);

        if (!_isInBlock)
            _settingChanges.Clear();

        reports = [.. _heldParameterStatuses.Values];
        _heldParameterStatuses.Clear();
        return null;
    }

    private string RewriteHistorical(string sql) =>
        !HistoricalRegex().IsMatch(sql) ? sql
        : _isInBlock ? FakeStatementRewriter.HistoricalMarker
        : HistoricalRegex()
            .Replace(sql, "")
            .Replace("now()", $"(now() - interval '{followerReadAge}')", StringComparison.Ordinal);

    private string RewriteQuery(string sql)
    {
        string[] statements = [.. SplitStatements(sql)];
        if (
            !_isInBlock
            && !version.CommitsBeforeDdl
            && statements is [var onlyStatement]
            && EndsBlockRegex().IsMatch(onlyStatement)
        )
            return FakeStatementRewriter.NoTransactionMarker;

        List<string> translated = [];
        foreach (var statement in statements)
        {
            if (TryAutocommitBefore(statement))
            {
                translated.Add("COMMIT");
                _expectedResponses.Enqueue(("", true));
            }

            translated.Add(
                !_isInBlock && SetLocalRegex().IsMatch(statement) ? "SET LOCAL crdb.ignored = 1" : statement
            );
            var hadFailed = _hasFailed;
            ExpectCommandTag(translated[^1]);

            // The rest of the query must already see the settings that the error has undone.
            foreach (var change in hadFailed && !_hasFailed && statements.Length > 1 ? GetInlineReplay() : [])
            {
                translated.Add(change);
                _expectedResponses.Enqueue((InlineReplayMarker, true));
            }
        }

        return translated.SequenceEqual(statements) ? sql : string.Join("\n;", translated);
    }

    /// <summary>The changes as statements without rows. Outside of a block, they are committed.</summary>
    private string[] GetInlineReplay()
    {
        var changes = _settingChanges.ConvertAll(change =>
            SetsConfigRegex().IsMatch(change) ? $"DO $x$ BEGIN PERFORM ({change}); END $x$" : change
        );
        return _isInBlock || changes.Count == 0 ? [.. changes] : ["BEGIN", .. changes, "COMMIT"];
    }

    private bool TryAutocommitBefore(string statement)
    {
        var commits = version.CommitsBeforeDdl && _isInBlock && !_hasFailed && ChangesSchemaRegex().IsMatch(statement);
        _isInBlock &= !commits;
        return commits;
    }

    /// <summary>
    /// Writes a COMMIT in the extended protocol, because a simple query would drop the client's unnamed statement.
    /// </summary>
    private void WriteCommit(IBufferWriter<byte> serverOutput)
    {
        FrontendMessages.WriteParse(serverOutput, InternalStatementName, "COMMIT", []);
        FrontendMessages.WriteBind(serverOutput, "", InternalStatementName, [], [], []);
        FrontendMessages.WriteClose(serverOutput, ObjectKind.Statement, Encoding.ASCII.GetBytes(InternalStatementName));
        FrontendMessages.WriteExecute(serverOutput, [], 0);
        for (var i = 0; i < 4; i++)
            _expectedResponses.Enqueue(("", true));
    }

    /// <summary>Assumes that the statement succeeds, because otherwise those after it do not run.</summary>
    private void ExpectCommandTag(string statement)
    {
        _expectedResponses.Enqueue((statement, false));
        var endsBlock = EndsBlockRegex().IsMatch(statement);
        _hasFailed &= !endsBlock && !RollsBackRegex().IsMatch(statement);
        _isInBlock = BeginsBlockRegex().IsMatch(statement) || (_isInBlock && !endsBlock);
    }

    private void OnCommandComplete(string statement, string tag)
    {
        if (statement == InlineReplayMarker && tag == "COMMIT")
            _settingChanges.Clear();

        _needsSettingReplay &= statement != InlineReplayMarker;
        _needsSettingReplay |= tag == "ROLLBACK" && _settingChanges.Count > 0;
        if (
            (tag is "SET" or "RESET" && ChangesSessionRegex().IsMatch(statement))
            || SetsConfigRegex().IsMatch(statement)
        )
            _settingChanges.Add(statement);

        if (tag == "SET" && SetsTracingRegex().IsMatch(statement))
            _tracingSql = statement;

        var resetsAll = tag == "RESET" && ResetsAllRegex().IsMatch(statement);
        if (resetsAll && !version.KeepsRoleInResetAll)
            QueueSettingReplay("RESET ROLE");

        if ((resetsAll || tag == "DISCARD ALL") && _tracingSql is not null)
            QueueSettingReplay(_tracingSql);
    }

    private void QueueSettingReplay(string statement)
    {
        _settingChanges.Add(statement);
        _needsSettingReplay = true;
    }

    /// <summary>Replaces the parameters of a set_config by the values of a Bind, so that it can be repeated.</summary>
    private static string InlineBindValues(string statement, ReadOnlySpan<byte> bind)
    {
        if (!statement.Contains("set_config(", StringComparison.Ordinal))
            return statement;

        var rest = bind[5..];
        rest = rest[(rest.IndexOf((byte)0) + 1)..];
        rest = rest[(rest.IndexOf((byte)0) + 1)..];
        rest = rest[(2 + (2 * BinaryPrimitives.ReadInt16BigEndian(rest)))..];
        var count = BinaryPrimitives.ReadInt16BigEndian(rest);
        rest = rest[2..];
        for (var number = 1; number <= count; number++)
        {
            var length = Math.Max(0, BinaryPrimitives.ReadInt32BigEndian(rest));
            var value = Encoding.UTF8.GetString(rest.Slice(4, length)).Replace("'", "''", StringComparison.Ordinal);
            statement = statement.Replace($"${number}", $"'{value}'", StringComparison.Ordinal);
            rest = rest[(4 + length)..];
        }

        return statement;
    }

    private static (string, string) ReadFirstTwoStrings(ReadOnlySpan<byte> message) =>
        (FakeMessages.ReadText(message, 5), FakeMessages.ReadText(message, 6 + message[5..].IndexOf((byte)0)));

    private static IEnumerable<string> SplitStatements(string sql) =>
        from match in StatementRegex().Matches(sql)
        where match.Groups["text"].Length > 0
        select match.Groups["text"].Value;

    /// <summary>A statement without the comments before it.</summary>
    [GeneratedRegex(
        """\G(?>\s|--[^\n]*|/\*.*?\*/)*(?<text>(?>'[^']*'|"[^"]*"|--[^\n]*|/\*.*?\*/|(?<tag>\$\w*\$).*?\k<tag>|[^;])*);?""",
        RegexOptions.Singleline
    )]
    private static partial Regex StatementRegex();

    [GeneratedRegex(@"\bas of system time\s+('[^']*'|\w+\(\))", RegexOptions.IgnoreCase)]
    private static partial Regex HistoricalRegex();

    [GeneratedRegex(@"^(begin|start)\b", RegexOptions.IgnoreCase)]
    private static partial Regex BeginsBlockRegex();

    [GeneratedRegex(@"^(commit|end|rollback|abort)(\s+(work|transaction))?\s*$", RegexOptions.IgnoreCase)]
    private static partial Regex EndsBlockRegex();

    [GeneratedRegex(@"^rollback\b", RegexOptions.IgnoreCase)]
    private static partial Regex RollsBackRegex();

    [GeneratedRegex(@"^(create|alter|drop|grant|revoke|comment|truncate)\b", RegexOptions.IgnoreCase)]
    private static partial Regex ChangesSchemaRegex();

    [GeneratedRegex(@"^set\s+local\b", RegexOptions.IgnoreCase)]
    private static partial Regex SetLocalRegex();

    [GeneratedRegex(@"^(re)?set\b(?!\s+(local|transaction|constraints)\b)", RegexOptions.IgnoreCase)]
    private static partial Regex ChangesSessionRegex();

    [GeneratedRegex(
        @"^select (pg_catalog\.)?set_config\(.*,\s*'?false'?\)( is null| as \w+)?$",
        RegexOptions.IgnoreCase
    )]
    private static partial Regex SetsConfigRegex();

    [GeneratedRegex(@"^set\s+(session\s+)?crdb\.tracing\b", RegexOptions.IgnoreCase)]
    private static partial Regex SetsTracingRegex();

    [GeneratedRegex(@"^reset\s+all\b", RegexOptions.IgnoreCase)]
    private static partial Regex ResetsAllRegex();
}
