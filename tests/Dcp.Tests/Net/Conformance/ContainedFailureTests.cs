using System.Net;
using System.Net.Sockets;
using Dcp.Net;

namespace Dcp.Tests.Net.Conformance;

/// <summary>
/// An exception in the code that serves one connection ends only that connection. The reactor continues.
/// </summary>
public sealed class ContainedFailureTests
{
    public static TheoryData<TransportKind> Kinds => TransportKinds.Usable;

    [Theory]
    [MemberData(nameof(Kinds))]
    public Task An_exception_while_a_connection_is_accepted_ends_no_other(TransportKind kind) =>
        AssertOnlyFirstFailsAsync(kind, _ => throw new InvalidOperationException("a fault"));

    [Theory]
    [MemberData(nameof(Kinds))]
    public async Task An_exception_in_the_owner_of_a_connection_ends_no_other(TransportKind kind)
    {
        ThrowingOwner owner = new();
        await AssertOnlyFirstFailsAsync(kind, connection => connection.Owner = owner);

        Assert.Equal(SocketError.ConnectionAborted, owner.ReportedError);
    }

    private static async Task AssertOnlyFirstFailsAsync(TransportKind kind, Action<Connection> onFirstAccepted)
    {
        await using var transport = TransportFactory.Create(new TransportSettings { Kind = kind, ReactorCount = 1 });
        var acceptedCount = 0;
        List<string> failures = [];
        transport.Reactors[0].ExceptionHandler = (_, exception) => failures.Add(exception.Message);
        var listener = transport.Listen(new IPEndPoint(IPAddress.Loopback, 0), ListenSettings.Default, connection =>
        {
            if (acceptedCount++ == 0)
                onFirstAccepted(connection);
            else
                ConnectionScripts.Echo(connection);
        });
        var (firstEchoLength, secondEchoLength) = (
            await EchoOneByteAsync(listener.LocalEndPoint),
            await EchoOneByteAsync(listener.LocalEndPoint)
        );

        Assert.Equal((0, 1), (firstEchoLength, secondEchoLength));
        Assert.Equal(["a fault"], failures);
    }

    /// <summary>Sends one byte. Returns 1 if it is echoed, and 0 if the connection ends.</summary>
    private static async Task<int> EchoOneByteAsync(EndPoint endPoint)
    {
        var cancellation = TestContext.Current.CancellationToken;
        using Socket socket = new(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        try
        {
            await socket.ConnectAsync(endPoint, cancellation);
            await socket.SendAsync(new byte[1], cancellation);
            return await socket.ReceiveAsync(new byte[1], cancellation);
        }
        catch (SocketException exception)
            when (exception.SocketErrorCode is SocketError.ConnectionReset or SocketError.Shutdown)
        {
            return 0;
        }
    }

    /// <summary>Throws at the first byte, and closes the connection after the notification of its failure.</summary>
    private sealed class ThrowingOwner : IConnectionOwner
    {
        internal SocketError ReportedError { get; private set; }

        public void OnActivity(Connection connection)
        {
            if (connection.Error == SocketError.Success)
                throw new InvalidOperationException("a fault");
            ReportedError = connection.Error;
            connection.Abort();
        }
    }
}
