using Dcp.Server.PreparedStatements;
using Dcp.Server.Sql;

namespace Dcp.Server.Session;

/// <summary>A <see cref="StateProbeSql"/> that servers keep prepared. Immutable. Any thread.</summary>
internal sealed class StateProbe(string sql, Statement statement)
{
    internal string Sql => sql;

    internal Statement Statement => statement;
}
