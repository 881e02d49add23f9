using Dcp.Server.Sql;
using Dcp.Server.Statements;

namespace Dcp.Server.Session;

/// <summary>A <see cref="StateQuestion"/> that servers keep prepared. Immutable. Any thread.</summary>
internal sealed class Question(string sql, Statement statement)
{
    internal string Sql => sql;

    internal Statement Statement => statement;
}
