using System.Collections.Concurrent;
using System.Text;
using Dcp.Server.Config;
using Dcp.Server.Sql;
using Dcp.Server.Statements;

namespace Dcp.Server.Session;

/// <summary>The questions of one pooler. Equal ones are the same object, with one name. Any thread.</summary>
internal sealed class Questions
{
    /// <summary>Limit of questions. When it is reached all are forgotten, and servers prepare them again.</summary>
    private const int Most = 1000;

    private readonly ConcurrentDictionary<
        (StateEffects About, string Names, Flavor Flavor, string[]? Hashed),
        Question
    > _all = new();
    private long _made;

    /// <inheritdoc cref="StateQuestion.Of"/>
    internal Question Of(StateEffects about, IReadOnlyList<string> custom, Dialect dialect, string[]? hashed = null)
    {
        var key = (about, custom.Count == 1 ? custom[0] : string.Join('\0', custom), dialect.Flavor, hashed);
        if (_all.TryGetValue(key, out var known))
            return known;

        if (_all.Count >= Most)
            _all.Clear();

        var sql = StateQuestion.Of(about, custom, dialect, hashed);
        Statement statement = new(
            $"state{Interlocked.Increment(ref _made)}",
            null,
            0,
            [.. Encoding.UTF8.GetBytes(sql), 0, 0, 0]
        );
        return _all.GetOrAdd(key, new Question(sql, statement));
    }
}
