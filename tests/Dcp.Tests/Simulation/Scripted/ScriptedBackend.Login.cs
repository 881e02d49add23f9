using Dcp.Wire;
using Dcp.Wire.Authentication;

namespace Dcp.Tests.Simulation.Scripted;

/// <content>Startup packets, passwords and cancel requests.</content>
internal sealed partial class ScriptedBackend
{
    private async Task<bool> LogInAsync()
    {
        while (_database.IgnoresNewConnections && _connection.IsAlive)
            await _signal.WaitAsync();
        if (await ScriptedStartup.ReadAsync(_connection, _signal, _assembler) is not { } packet)
            return false;
        if (packet.Kind == StartupKind.CancelRequest)
        {
            await HandleCancelRequestAsync(packet);
            return false;
        }

        ProcessId = _database.OnBackendStarted(this);
        UserName = packet.Parameters.User!;
        DatabaseName = packet.Parameters.Database!;
        if (_database.LoginDelay > TimeSpan.Zero)
            await DelayAsync(_database.LoginDelay);
        _database.OnLogin?.Invoke(this);
        switch (_database.LoginBehaviour)
        {
            case LoginBehaviour.Silent:
                while (!IsDisconnected)
                    await _signal.WaitAsync();
                return false;
            case LoginBehaviour.Close:
                return false;
            case LoginBehaviour.Garbage:
                _connection.Write("HTTP/1.1 400 Bad Request\r\n\r\n"u8);
                return false;
        }

        if (await MeetFaultAsync(ScriptedFault.LoginText) is { } sqlState)
            return Reject(ErrorFields.Fatal(sqlState, "told to fail"));
        if (IsDisconnected)
            return false;
        if (GetLoginError(packet) is { } rejection)
            return Reject(rejection);
        FrontendLogin login = new(_database.AuthMethod, UserName, GetSecret(UserName), _database.LoginOptions);
        var step = login.Begin(_connection);
        while (step == LoginStep.Continue)
        {
            _connection.Flush();
            if (await ReadMessageAsync() is not var (code, body))
                return false;
            step = login.Receive((byte)code, body, _connection);
        }

        if (step == LoginStep.Failed)
            return Reject(ErrorFields.Fatal(login.Failure!.SqlState, login.Failure.Message));
        BackendMessages.WriteAuthenticationOk(_connection);
        if (_database.Backends.Count > _database.ConnectionLimit)
            return Reject(ErrorFields.Fatal(SqlState.TooManyConnections, "too many connections"));
        WriteLoginResponse();
        return _database.LoginBehaviour != LoginBehaviour.CloseAfterLogin;
    }

    private UserSecret GetSecret(string user) =>
        _database.Secrets.TryGetValue(user, out var secret) ? UserSecret.Parse(secret) : UserSecret.NoPassword;

    private ErrorFields? GetLoginError(StartupPacket packet)
    {
        if (_database.LoginError is not null)
            return _database.LoginError;
        if (_database.Databases is { } databases && !databases.Contains(DatabaseName))
            return ErrorFields.Fatal(SqlState.InvalidCatalogName, $"database \"{DatabaseName}\" does not exist");
        foreach (var (name, value) in packet.Parameters)
        {
            if (StartupParameters.IsReserved(name))
                continue;
            if (_parameters.Set(name, value, atStartup: true) is { } sqlState)
                return ErrorFields.Fatal(sqlState, $"parameter \"{name}\"");
        }

        return null;
    }

    private bool Reject(ErrorFields error)
    {
        BackendMessages.WriteErrorResponse(_connection, error);
        return false;
    }

    private void WriteLoginResponse()
    {
        foreach (var (name, value) in _parameters.ReportedAtLogin.Concat(_database.ExtraParameters))
            BackendMessages.WriteParameterStatus(_connection, name, value);
        BackendMessages.WriteBackendKeyData(_connection, ProcessId, CancelKey);
        if (_database.LoginBehaviour == LoginBehaviour.Warning)
            BackendMessages.WriteNoticeResponse(_connection, ErrorFields.Create("WARNING", "01000", "password ends"));
        BackendMessages.WriteReadyForQuery(_connection, Status);
        _database.LoginBehaviour.WriteAfterLogin(_connection);
        _connection.Flush();
    }

    private async Task HandleCancelRequestAsync(StartupPacket packet)
    {
        _database.RecordCancel();
        if (_database.CancelDelay > TimeSpan.Zero)
            await DelayAsync(_database.CancelDelay);
        _database.Cancel(packet.ProcessId, packet.CancelKey.Span);
        if (_database.CancelCloseDelay > TimeSpan.Zero)
            await DelayAsync(_database.CancelCloseDelay);
    }
}
