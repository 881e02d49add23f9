using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using System.Text;

namespace Dcp.Server.Cluster.Corosync;

/// <summary>
/// The connection to the local Corosync, as a member of a process group that is also notified of quorum. On one thread.
/// Events are kept in <see cref="Events"/>, so that none of dcp's code runs within a library's callback.
/// </summary>
internal sealed unsafe class CorosyncHandles : IDisposable
{
    private const int DispatchAll = 2;

    /// <summary>Callbacks run on the thread that dispatches.</summary>
    [ThreadStatic]
    private static CorosyncHandles? t_dispatchingHandles;

    private readonly ulong _groupHandle;
    private readonly ulong _quorumHandle;

    /// <exception cref="CorosyncException">There is no connection. The message has the reason.</exception>
    internal CorosyncHandles(string group)
    {
        try
        {
            ulong handle;
            CpgLibrary.Model model = new()
            {
                Kind = CpgLibrary.ModelV1,
                DeliverCallback = &OnDeliver,
                MembershipCallback = &OnMembershipChange,
            };
            RequireOk(CpgLibrary.Initialize(&handle, CpgLibrary.ModelV1, &model, null));
            _groupHandle = handle;
            QuorumLibrary.Callbacks callbacks = new() { Notify = &OnQuorumChange };
            uint quorumType;
            RequireOk(QuorumLibrary.Initialize(&handle, &callbacks, &quorumType));
            _quorumHandle = handle;
            if (quorumType == 0)
                Events.Add(new GroupEvent.Quorum(true));
            else
                RequireOk(QuorumLibrary.StartTracking(_quorumHandle, QuorumLibrary.TrackCurrentAndChanges));
            int descriptor;
            RequireOk(CpgLibrary.GetDescriptor(_groupHandle, &descriptor));
            GroupDescriptor = descriptor;
            RequireOk(QuorumLibrary.GetDescriptor(_quorumHandle, &descriptor));
            QuorumDescriptor = descriptor;
            uint nodeId;
            RequireOk(CpgLibrary.GetLocalNodeId(_groupHandle, &nodeId));
            NodeId = (int)nodeId;
            var name = CreateGroupName(group);
            RequireOk(CpgLibrary.Join(_groupHandle, &name));
        }
        catch (DllNotFoundException)
        {
            Dispose();
            throw new CorosyncException(
                $"{CpgLibrary.Name} or {QuorumLibrary.Name} is not installed (Debian packages libcpg4 and libquorum5)"
            );
        }
        catch (CorosyncException)
        {
            Dispose();
            throw;
        }
    }

    /// <summary>The events that were not handled yet, in order.</summary>
    internal List<GroupEvent> Events { get; } = [];

    /// <summary>This host's number in corosync.conf.</summary>
    internal int NodeId { get; }

    internal int GroupDescriptor { get; }

    internal int QuorumDescriptor { get; }

    /// <exception cref="CorosyncException">The connection is broken.</exception>
    internal void Dispatch()
    {
        t_dispatchingHandles = this;
        try
        {
            // Quorum comes first, so that a node that has lost it knows this before it handles other messages.
            RequireOkOrBusy(QuorumLibrary.Dispatch(_quorumHandle, DispatchAll));
            RequireOkOrBusy(CpgLibrary.Dispatch(_groupHandle, DispatchAll));
        }
        finally
        {
            t_dispatchingHandles = null;
        }
    }

    /// <summary>False if Corosync accepts no messages at the moment.</summary>
    /// <exception cref="CorosyncException">The connection is broken.</exception>
    internal bool TrySend(ReadOnlySpan<byte> message)
    {
        fixed (byte* start = message)
        {
            CpgLibrary.IoVector vector = new() { Start = start, Length = (nuint)message.Length };
            var code = CpgLibrary.Send(_groupHandle, CpgLibrary.AgreedOrder, &vector, 1);
            RequireOkOrBusy(code);
            return code == CorosyncCode.Ok;
        }
    }

    public void Dispose()
    {
        if (_quorumHandle != 0)
            _ = QuorumLibrary.FinalizeHandle(_quorumHandle);
        if (_groupHandle != 0)
            _ = CpgLibrary.FinalizeHandle(_groupHandle);
    }

    private static void RequireOk(int code)
    {
        if (code != CorosyncCode.Ok)
            throw new CorosyncException(CorosyncCode.Describe(code));
    }

    private static void RequireOkOrBusy(int code)
    {
        if (code != CorosyncCode.TryAgain)
            RequireOk(code);
    }

    private static CpgLibrary.GroupName CreateGroupName(string group)
    {
        CpgLibrary.GroupName name = default;
        name.Length = (uint)Encoding.UTF8.GetBytes(group, name.Value);
        return name;
    }

    [UnmanagedCallersOnly(CallConvs = [typeof(CallConvCdecl)])]
    private static void OnDeliver(
        ulong handle,
        CpgLibrary.GroupName* group,
        uint nodeId,
        uint processId,
        byte* message,
        nuint length
    ) =>
        t_dispatchingHandles?.Events.Add(
            new GroupEvent.Message(
                new GroupMember((int)nodeId, (int)processId),
                new ReadOnlySpan<byte>(message, (int)length).ToArray()
            )
        );

    [UnmanagedCallersOnly(CallConvs = [typeof(CallConvCdecl)])]
    private static void OnMembershipChange(
        ulong handle,
        CpgLibrary.GroupName* group,
        CpgLibrary.Address* members,
        nuint memberCount,
        CpgLibrary.Address* left,
        nuint leftCount,
        CpgLibrary.Address* joined,
        nuint joinedCount
    )
    {
        var groupMembers = new GroupMember[(int)memberCount];
        for (var i = 0; i < groupMembers.Length; i++)
            groupMembers[i] = new GroupMember((int)members[i].NodeId, (int)members[i].ProcessId);
        t_dispatchingHandles?.Events.Add(new GroupEvent.MembershipChange(groupMembers));
    }

    [UnmanagedCallersOnly(CallConvs = [typeof(CallConvCdecl)])]
    private static void OnQuorumChange(ulong handle, uint quorate, ulong ring, uint count, uint* nodes) =>
        t_dispatchingHandles?.Events.Add(new GroupEvent.Quorum(quorate != 0));
}

/// <summary>The return codes of Corosync's libraries (cs_error_t) that dcp distinguishes.</summary>
internal static class CorosyncCode
{
    internal const int Ok = 1;
    internal const int TryAgain = 6;

    internal static string Describe(int code) =>
        code switch
        {
            2 => "corosync is not running, or the connection to it was lost",
            5 => "corosync did not respond in time",
            TryAgain => "corosync is busy forming a membership",
            11 => "corosync denied access to this user (see uidgid.d in the corosync.conf man page)",
            12 => "corosync is not running",
            100 => "corosync rejected this user (see uidgid.d in the corosync.conf man page)",
            _ => $"corosync returned error {code}",
        };
}
