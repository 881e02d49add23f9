using Dcp.Server.Pools;
using Dcp.Server.Targets;
using Dcp.Wire;

namespace Dcp.Server.Session;

/// <summary>
/// The session parameters that a client was told. dcp's own statements change parameters on the way, and the client is
/// only told of the difference that remains.
/// </summary>
internal static class ReportedParameters
{
    /// <summary>Sets the client's parameters, and sends it those that differ from what it was told.</summary>
    /// <param name="superuser">The value of is_superuser; null if it has not changed.</param>
    internal static void Take(ClientSession session, ServerConnection server, ParameterValues values, string? superuser)
    {
        var client = session.Connection;
        if (!ReferenceEquals(values, session.Parameters))
        {
            foreach (var (name, value) in values.Items)
            {
                if (server.IsReported(name) && session.Parameters[name] != value)
                    BackendMessages.WriteParameterStatus(client, server.ReportedName(name), value);
            }

            session.Parameters = values;
        }

        foreach (var (name, value) in session.ToClient.TakeFacts())
        {
            if (name == ParameterValues.Superuser)
                ReportSuperuser(session, superuser);
            else
                BackendMessages.WriteParameterStatus(client, name, value);
            if (name == TargetRole.Recovery)
                session.ToClient.IsReportedStandby = value == "on";
        }

        ReportSuperuser(session, superuser);
    }

    /// <summary>The same for a client without a server, whose role has not changed.</summary>
    internal static void Take(ClientSession session, ParameterValues values)
    {
        if (ReferenceEquals(values, session.Parameters))
            return;

        var reported = session.Pool!.Welcome;
        foreach (var (name, value) in values.Items)
        {
            if (session.Parameters[name] == value)
                continue;

            foreach (var (spelled, _) in reported)
            {
                if (Sql.SettingNames.Is(name, spelled))
                    BackendMessages.WriteParameterStatus(session.Connection, spelled, value);
            }
        }

        session.Parameters = values;
    }

    /// <summary>
    /// Sends the client the parameters that its own request has changed. The server has reported them together with
    /// those of a <see cref="Prelude"/>.
    /// </summary>
    internal static void Reconcile(ClientSession session, ServerConnection server)
    {
        var values = session.Parameters;
        if (values.Matches(server.Parameters))
        {
            server.Parameters = values;
        }
        else
        {
            foreach (var (name, value) in server.Parameters.Items)
                values = server.IsReported(name) ? values.With(name, value) : values;
        }

        Take(session, server, values, server.Superuser);
    }

    /// <summary>
    /// Tells a client that was on a standby, and now has a server of a primary, with its next answer, as PostgreSQL
    /// reports a promotion.
    /// </summary>
    internal static void ReportPromotion(ClientSession session)
    {
        session.ToClient.IsReportedStandby = false;
        BackendMessages.WriteParameterStatus(session.Connection, TargetRole.Recovery, "off");
    }

    private static void ReportSuperuser(ClientSession session, string? superuser)
    {
        var told = session.ToClient.ReportedSuperuser;
        if (superuser is null || superuser == told)
            return;
        session.ToClient.ReportedSuperuser = superuser;
        // A client that has come from another process was already told its server's value.
        if (told is null)
            return;
        BackendMessages.WriteParameterStatus(session.Connection, ParameterValues.Superuser, superuser);
    }
}
