using System.Collections.Concurrent;
using System.Text;
using Dcp.Server.Sql;
using Dcp.Server.Statements;

namespace Dcp.Server.Session;

/// <summary>A <see cref="StateQuestion"/> that servers keep prepared. Immutable. Any thread.</summary>
internal sealed class Question
{
    /// <summary>Limit of questions. When it is reached all are forgotten, and servers prepare them again.</summary>
    private const int Most = 1000;

    private static readonly ConcurrentDictionary<
        (StateEffects About, string Names, bool IsCockroach, string[]? Hashed),
        Question
    > s_all = new();
    private static long s_made;

    private Question(string sql)
    {
        Sql = sql;
        Statement = new(
            $"state{Interlocked.Increment(ref s_made)}",
            null,
            0,
            [.. Encoding.UTF8.GetBytes(sql), 0, 0, 0]
        );
    }

    internal string Sql { get; }

    internal Statement Statement { get; }

    /// <inheritdoc cref="StateQuestion.Of"/>
    internal static Question Of(
        StateEffects about,
        IReadOnlyList<string> custom,
        bool isCockroach,
        string[]? hashed = null
    )
    {
        var key = (about, custom.Count == 1 ? custom[0] : string.Join('\0', custom), isCockroach, hashed);
        if (s_all.TryGetValue(key, out var known))
            return known;

        if (s_all.Count >= Most)
            s_all.Clear();

        return s_all.GetOrAdd(key, new Question(StateQuestion.Of(about, custom, isCockroach, hashed)));
    }
}
