using Dcp.Net.Interop;

namespace Dcp.Net.Uring;

/// <summary>
/// Sends that have a completion only if they fail. The system call that submits a send usually completes it too. A
/// completion would needlessly end that call's wait, which doubles the system calls when there are few clients.
/// </summary>
internal sealed class SilentSends(Ring ring, SlotTable<ICompletionHandler> slots)
{
    private Entry[] _entries = new Entry[64];
    private int _count;

    /// <summary>True if other work depends on one of these sends, so that the reactor must not sleep yet.</summary>
    internal bool HasDependentWork
    {
        get
        {
            foreach (var entry in _entries.AsSpan(0, _count))
            {
                if (entry.Connection.NeedsSilentCompletion(entry.SendId))
                    return true;
            }

            return false;
        }
    }

    /// <summary>Records a silent send that a connection has prepared.</summary>
    internal void Add(UringConnection connection, uint sendId)
    {
        if (_count == _entries.Length)
            Array.Resize(ref _entries, _count * 2);
        _entries[_count++] = new Entry(connection, sendId);
    }

    /// <summary>
    /// Settles the sends after the system call, before its completions are handled. Those that have failed have a
    /// completion, and the others have succeeded.
    /// </summary>
    internal void CompleteAll()
    {
        if (_count == 0 || !ring.HasSubmittedAll)
            return;
        var (head, tail) = ring.GetCompletionRange();
        for (; head != tail; head++)
        {
            var token = ring.GetCqe(head).UserData;
            if ((UringOperation)(byte)token == UringOperation.Send)
                (slots.Find(token) as UringConnection)?.OnSilentSendFailed();
        }

        var count = _count;
        for (var i = 0; i < count; i++)
        {
            var (connection, sendId) = _entries[i];
            _entries[i] = default;
            connection.OnSilentSent(sendId);
        }

        _count -= count;
        // A connection may send again as soon as it learns that a send is complete.
        if (_count > 0)
            _entries.AsSpan(count, _count).CopyTo(_entries);
    }

    private readonly record struct Entry(UringConnection Connection, uint SendId);
}
