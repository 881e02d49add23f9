using System.Net.Sockets;
using System.Text;
using Microsoft.Extensions.Logging;

namespace Dcp.Server.Hosting;

/// <summary>
/// Sends lines to the system's log through /dev/log (RFC 3164). Never blocks: lines are lost if the service is not
/// running, or reads too slowly. Any thread.
/// </summary>
internal sealed class Syslog(string ident, string facility) : IDisposable
{
    private const string SocketPath = "/dev/log";

    private readonly int _facilityBits = GetFacilityCode(facility) << 3;
    private readonly Socket _socket = new(AddressFamily.Unix, SocketType.Dgram, ProtocolType.Unspecified)
    {
        Blocking = false,
    };

    /// <summary>The name and the facility of its lines.</summary>
    internal (string, string) Identity => (ident, facility);

    /// <returns>Null, or the reason why the line is lost.</returns>
    internal string? Write(LogLevel level, DateTimeOffset now, string text)
    {
        var severity = level switch
        {
            LogLevel.Critical => 2,
            LogLevel.Error => 3,
            LogLevel.Warning => 4,
            LogLevel.Debug or LogLevel.Trace => 7,
            _ => 6,
        };
        var localTime = now.ToLocalTime();
        var line =
            $"<{_facilityBits | severity}>{localTime:MMM} {localTime.Day, 2} {localTime:HH:mm:ss} {ident}[{Environment.ProcessId}]: {text}";
        try
        {
            _socket.SendTo(Encoding.UTF8.GetBytes(line), new UnixDomainSocketEndPoint(SocketPath));
            return null;
        }
        catch (SocketException exception)
        {
            return exception.Message;
        }
        catch (ObjectDisposedException)
        {
            return "the process is exiting";
        }
    }

    public void Dispose() => _socket.Dispose();

    /// <summary>
    /// The number of a facility. An unknown word stands for daemon, as in PgBouncer; the configuration's check has
    /// reported it.
    /// </summary>
    private static int GetFacilityCode(string facility) =>
        facility switch
        {
            "user" => 1,
            "auth" => 4,
            "authpriv" => 10,
            ['l', 'o', 'c', 'a', 'l', >= '0' and <= '7' and var digit] => 16 + (digit - '0'),
            _ => 3,
        };
}
