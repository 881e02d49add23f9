using System.Net;
using Dcp.Net;
using Dcp.Server.Config;
using Dcp.Server.Pools;
using Dcp.Server.PreparedStatements;
using Dcp.Wire;

namespace Dcp.Server.Session;

/// <summary>
/// The database from which a client has its type OIDs. On a logical copy, user-defined types have other OIDs. Drivers
/// cache them for the life of a connection, so a client whose statement no longer fits has to connect again. A physical
/// copy has the same OIDs, and its clients stay. One for each client.
/// </summary>
internal sealed class TypeOrigin(ClientSession session) : ResponseRewriter
{
    private static readonly StopRequest s_stopRequest = StopRequest.Fatal(
        SqlState.AdminShutdown,
        "the database has moved, and its types have changed: connect again"
    );

    private readonly DatabaseConfig _entry = session.Pool!.Database.Config;
    private EndPoint? _endPoint;
    private ServerOrigin? _origin;

    /// <summary>The client's entry no longer leads to that database, or its address does not.</summary>
    private bool HasMoved
    {
        get
        {
            var database = session.Pool!.Database;
            var hosts = session.Host.Pools.GetTargets(database).States;
            return database.Config.DbName != _entry.DbName
                || !database.Config.Targets.Intersect(_entry.Targets).Any()
                || (session.Lease.Server?.Origin is { } origin && _origin?.HasOtherIdentity(origin) == true)
                || (_endPoint is not null && !hosts.Any(host => _endPoint.Equals(host.EndPoint)));
        }
    }

    internal void OnParse(ServerConnection server) =>
        (_endPoint, _origin) = (_endPoint ?? server.EndPoint, _origin ?? server.Origin);

    /// <summary>Handles a statement whose columns differ from those that the client prepared.</summary>
    internal void OnShapeChanged(ServerStatement prepared)
    {
        if (prepared.HasUserTypeColumn && HasMoved)
            session.Stop(s_stopRequest);
    }

    /// <summary>The handler for an error of dcp's Parse, if that may have outdated OIDs; otherwise null.</summary>
    internal ResponseRewriter? WatchParse(ClientStatement statement) =>
        ResultShape.HasUserType(statement.ParameterTypes) && HasMoved ? this : null;

    internal override bool WriteError(Connection client, RequestKind failedRequest, ReadOnlySpan<byte> body)
    {
        // An OID that is unknown is an internal error, and one of another type is a semantic error.
        if (!ErrorFields.TryParse(body, out var error) || error!.SqlState is not (['4', '2', ..] or ['X', 'X', ..]))
            return ForwardError(client, body);
        BackendMessages.WriteErrorResponse(client, s_stopRequest.WithDetail(error.Message).Error!);
        session.Stop(s_stopRequest with { Error = null });
        return true;
    }
}
