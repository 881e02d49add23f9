namespace Dcp.Server.Pools;

/// <summary>An item that is in one <see cref="IntrusiveList{T}"/> at a time.</summary>
internal abstract class IntrusiveNode<T>
    where T : IntrusiveNode<T>
{
    /// <summary>
    /// The list that contains the item; null if there is none. The list sets this and the neighbours.
    /// </summary>
    internal IntrusiveList<T>? List { get; set; }

    internal T? Previous { get; set; }

    internal T? Next { get; set; }
}

/// <summary>
/// A linked list whose items contain the links. Adding an item, or removing one from the middle, allocates nothing and
/// touches only its neighbours.
/// </summary>
internal sealed class IntrusiveList<T>
    where T : IntrusiveNode<T>
{
    internal int Count { get; private set; }

    internal T? First { get; private set; }

    internal T? Last { get; private set; }

    internal IEnumerable<T> All
    {
        get
        {
            for (var item = First; item is not null; item = item.Next)
                yield return item;
        }
    }

    internal void AddLast(T item)
    {
        item.List = this;
        item.Previous = Last;
        if (Last is { } last)
            last.Next = item;
        else
            First = item;
        Last = item;
        Count++;
    }

    internal void AddFirst(T item)
    {
        item.List = this;
        item.Next = First;
        if (First is { } first)
            first.Previous = item;
        else
            Last = item;
        First = item;
        Count++;
    }

    /// <summary>Removes an item, which must be in this list.</summary>
    internal void Remove(T item)
    {
        var (previous, next) = (item.Previous, item.Next);
        if (previous is null)
            First = next;
        else
            previous.Next = next;
        if (next is null)
            Last = previous;
        else
            next.Previous = previous;
        item.Previous = item.Next = null;
        item.List = null;
        Count--;
    }
}
