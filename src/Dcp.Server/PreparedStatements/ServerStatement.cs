using Dcp.Server.Sql;

namespace Dcp.Server.PreparedStatements;

/// <summary>A statement as one server has prepared it. Its meaning was fixed when the server parsed it.</summary>
internal sealed class ServerStatement(Statement statement, long parseTick, long epoch)
{
    internal Statement Statement => statement;

    /// <summary>The <see cref="LogicalClock"/> of its Parse.</summary>
    internal long ParseTick => parseTick;

    /// <summary>The <see cref="ResultShape"/> that the server has described.</summary>
    internal long ShapeHash { get; set; }

    /// <summary>A column has a type that is not built in.</summary>
    internal bool HasUserTypeColumn { get; set; }

    /// <summary>The body of the server's ParameterDescription, as on the wire; empty if it is unknown.</summary>
    internal byte[] ParameterTypes { get; set; } = [];

    /// <summary>
    /// The server statement is invalidated once the epoch of its server's <see cref="ServerStatements"/> differs from
    /// this one.
    /// </summary>
    internal long Epoch => epoch;
}
