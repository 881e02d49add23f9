using System.Net;
using Dcp.Net;
using Dcp.Net.Uring;

namespace Dcp.Tests.Net.Conformance;

public sealed class UringUnixTests : TransportTests
{
    protected override bool AbortIsReset => false;

    protected override int MaxInput => Connection.MaxUnreadBytes + UringReactor.MaxReceivedPerTurn;

    protected override Transport CreateTransport() => TransportKinds.UringOrSkip(reactors: 2, Clock);

    protected override EndPoint NewEndPoint() => UnixSockets.NewFile();
}
