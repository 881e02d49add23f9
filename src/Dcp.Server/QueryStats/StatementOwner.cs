namespace Dcp.Server.QueryStats;

/// <summary>The database and the user whose statements are counted together. Immutable.</summary>
internal sealed class StatementOwner(string database, string user)
{
    internal string Database => database;

    internal string User => user;

    internal int Hash { get; } = HashCode.Combine(database, user);

    internal bool Matches(StatementOwner other) =>
        ReferenceEquals(this, other) || (Hash == other.Hash && database == other.Database && user == other.User);
}
