namespace Dcp.Server.Cluster.Protocol;

/// <summary>
/// Encodes messages: a marker, the version of this protocol, the kind, and then the values. Messages of other versions
/// are not decoded. Lengths are checked before memory is allocated.
/// </summary>
internal static class GroupCodec
{
    internal const int Version = 1;

    /// <summary>
    /// Limit of a name, in bytes. A pool's name combines database and user, each of up to 255 characters.
    /// </summary>
    internal const int MaxNameLength = 2048;
    internal const int MaxCommandLength = 4096;
    internal const int MaxResultLength = 1024;
    internal const int MaxNodes = 64;

    /// <summary>
    /// Limit of lines in one part of a <see cref="BudgetSync"/>, which is far below Corosync's limit of 1 MB.
    /// </summary>
    internal const int MaxBudgetLines = 100;

    /// <summary>Limit of the keys in <see cref="UsablePrimaries"/>, which then takes 400 kB.</summary>
    internal const int MaxPrimaries = 50_000;

    private const int MaxSecretLength = 256;
    private const int Magic = 0xDC;

    private enum Kind
    {
        Hello = 1,
        NodeCancelRequest = 2,
        NodeCancelResponse = 3,
        NodeCommandRequest = 4,
        NodeCommandResponse = 5,
        Goodbye = 6,
        NodeOff = 7,
        UsablePrimaries = 8,
        BudgetSync = 16,
        BudgetDemand = 17,
        BudgetRelease = 18,
        BudgetRequest = 19,
        BudgetReserved = 20,
    }

    internal static byte[] Encode(GroupMessage message)
    {
        GroupMessageWriter output = new();
        output.WriteByte(Magic);
        output.WriteByte(Version);
        output.WriteByte((int)GetKind(message));
        Write(output, message);
        return output.ToArray();
    }

    /// <summary>Null if the message is invalid; <paramref name="problem"/> then has the reason.</summary>
    internal static GroupMessage? Decode(ReadOnlySpan<byte> bytes, out string problem)
    {
        problem = "";
        GroupMessageReader input = new(bytes);
        if (input.ReadByte() != Magic)
        {
            problem = "a message that is not in dcp's protocol";
            return null;
        }

        var version = input.ReadByte();
        if (version != Version)
        {
            problem = $"a message in protocol version {version}, but this dcp uses version {Version}";
            return null;
        }

        var kind = input.ReadByte();
        var message = Read((Kind)kind, ref input);
        if (message is not null && input.IsComplete)
            return message;
        problem = $"a malformed message of type {kind}";
        return null;
    }

    private static Kind GetKind(GroupMessage message) =>
        message switch
        {
            Hello => Kind.Hello,
            NodeCancelRequest => Kind.NodeCancelRequest,
            NodeCancelResponse => Kind.NodeCancelResponse,
            NodeCommandRequest => Kind.NodeCommandRequest,
            NodeCommandResponse => Kind.NodeCommandResponse,
            Goodbye => Kind.Goodbye,
            NodeOff => Kind.NodeOff,
            UsablePrimaries => Kind.UsablePrimaries,
            BudgetSync => Kind.BudgetSync,
            BudgetDemand => Kind.BudgetDemand,
            BudgetRelease => Kind.BudgetRelease,
            BudgetRequest => Kind.BudgetRequest,
            BudgetReserved => Kind.BudgetReserved,
        };

    private static void Write(GroupMessageWriter output, GroupMessage message)
    {
        switch (message)
        {
            case Hello hello:
                output.WriteString(hello.Version);
                output.WriteInt64(hello.NodeListHash);
                break;
            case NodeCancelRequest cancelRequest:
                output.WriteInt64(cancelRequest.Id);
                output.WriteInt32(cancelRequest.ProcessId);
                output.WriteBytes(cancelRequest.Secret);
                break;
            case NodeCancelResponse cancelResponse:
                output.WriteInt64(cancelResponse.Id);
                output.WriteByte((int)cancelResponse.Result);
                break;
            case NodeCommandRequest commandRequest:
                output.WriteInt64(commandRequest.Id);
                output.WriteString(commandRequest.Text);
                break;
            case NodeCommandResponse commandResponse:
                output.WriteInt64(commandResponse.Id);
                output.WriteBool(commandResponse.Ok);
                output.WriteString(commandResponse.Text);
                break;
            case NodeOff nodeOff:
                output.WriteInt64(nodeOff.ViewId);
                output.WriteInt32(nodeOff.NodeId);
                break;
            case UsablePrimaries primaries:
                output.WriteInt32(primaries.Keys.Length);
                Array.ForEach(primaries.Keys, output.WriteInt64);
                break;
            case BudgetSync sync:
                Write(output, sync);
                break;
            case BudgetDemand demand:
                output.WriteString(demand.BudgetName);
                output.WriteLimits(demand.Limits);
                output.WriteInt32(demand.Demand);
                break;
            case BudgetRelease release:
                output.WriteInt32(release.SyncNumber);
                output.WriteString(release.BudgetName);
                output.WriteInt32(release.Count);
                break;
            case BudgetRequest request:
                output.WriteInt32(request.SyncNumber);
                output.WriteInt32(request.RequestNumber);
                output.WriteString(request.BudgetName);
                output.WriteInt32(request.Count);
                break;
            case BudgetReserved reserved:
                output.WriteInt32(reserved.NodeId);
                output.WriteInt32(reserved.SyncNumber);
                output.WriteInt32(reserved.RequestNumber);
                output.WriteInt32(reserved.Count);
                break;
        }
    }

    private static void Write(GroupMessageWriter output, BudgetSync sync)
    {
        output.WriteInt32(sync.SyncNumber);
        output.WriteInt64(sync.ViewId);
        output.WriteInt32(sync.PartIndex);
        output.WriteBool(sync.IsLast);
        output.WriteBool(sync.IsFresh);
        output.WriteInt32(sync.Nodes.Count);
        foreach (var node in sync.Nodes)
            output.WriteByte((node.IsShareUnknown ? 1 : 0) | (node.IsOff ? 2 : 0));
        output.WriteInt32(sync.Lines.Count);
        foreach (var line in sync.Lines)
        {
            output.WriteString(line.BudgetName);
            output.WriteLimits(line.Limits);
            output.WriteInt32(line.Demand);
            foreach (var held in line.HeldByNode)
                output.WriteInt32(held);
        }
    }

    private static GroupMessage? Read(Kind kind, ref GroupMessageReader input) =>
        kind switch
        {
            Kind.Hello => new Hello(input.ReadString(MaxNameLength), input.ReadInt64()),
            Kind.NodeCancelRequest => new NodeCancelRequest(
                input.ReadInt64(),
                input.ReadInt32(),
                input.ReadBytes(MaxSecretLength)
            ),
            Kind.NodeCancelResponse => new NodeCancelResponse(
                input.ReadInt64(),
                (NodeCancelResult)Math.Min(input.ReadByte(), (int)NodeCancelResult.Failed)
            ),
            Kind.NodeCommandRequest => new NodeCommandRequest(input.ReadInt64(), input.ReadString(MaxCommandLength)),
            Kind.NodeCommandResponse => new NodeCommandResponse(
                input.ReadInt64(),
                input.ReadBool(),
                input.ReadString(MaxResultLength)
            ),
            Kind.Goodbye => new Goodbye(),
            Kind.NodeOff => new NodeOff(input.ReadInt64(), input.ReadCount(MaxNodes)),
            Kind.UsablePrimaries => ReadPrimaries(ref input),
            Kind.BudgetSync => ReadSync(ref input),
            Kind.BudgetDemand => new BudgetDemand(
                input.ReadString(MaxNameLength),
                input.ReadLimits(),
                input.ReadCount()
            ),
            Kind.BudgetRelease => new BudgetRelease(
                input.ReadInt32(),
                input.ReadString(MaxNameLength),
                input.ReadCount()
            ),
            Kind.BudgetRequest => new BudgetRequest(
                input.ReadInt32(),
                input.ReadInt32(),
                input.ReadString(MaxNameLength),
                input.ReadCount()
            ),
            Kind.BudgetReserved => new BudgetReserved(
                input.ReadCount(MaxNodes),
                input.ReadInt32(),
                input.ReadInt32(),
                input.ReadCount()
            ),
            _ => null,
        };

    private static UsablePrimaries ReadPrimaries(ref GroupMessageReader input)
    {
        var keys = new long[input.ReadCount(MaxPrimaries)];
        for (var i = 0; i < keys.Length; i++)
            keys[i] = input.ReadInt64();
        return new UsablePrimaries(keys);
    }

    private static BudgetSync ReadSync(ref GroupMessageReader input)
    {
        var (syncNumber, viewId, partIndex, isLast, isFresh) = (
            input.ReadInt32(),
            input.ReadInt64(),
            input.ReadCount(),
            input.ReadBool(),
            input.ReadBool()
        );
        var nodes = new NodeKnowledge[input.ReadCount(MaxNodes)];
        for (var i = 0; i < nodes.Length; i++)
        {
            var bits = input.ReadByte();
            nodes[i] = new NodeKnowledge((bits & 1) != 0, (bits & 2) != 0);
        }

        var lines = new BudgetLine[input.ReadCount(MaxBudgetLines)];
        for (var i = 0; i < lines.Length; i++)
        {
            var (name, limits, demand) = (input.ReadString(MaxNameLength), input.ReadLimits(), input.ReadCount());
            var heldByNode = new int[nodes.Length];
            for (var node = 0; node < heldByNode.Length; node++)
                heldByNode[node] = input.ReadCount();
            lines[i] = new BudgetLine(name, limits, demand, heldByNode);
        }

        return new BudgetSync(syncNumber, viewId, partIndex, isLast, isFresh, nodes, lines);
    }
}
