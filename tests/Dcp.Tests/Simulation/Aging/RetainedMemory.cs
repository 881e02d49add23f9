using System.Reflection;
using System.Runtime.CompilerServices;

namespace Dcp.Tests.Simulation.Aging;

/// <summary>
/// Estimates the memory that an object references. The heap's size would include the scripted database and all other
/// tests. Empty fields and the buckets of hash tables do not count, because their number varies by chance.
/// </summary>
internal static class RetainedMemory
{
    private const int HeaderSize = 16;
    private const int FieldSize = 8;

    internal static long Measure(object root, Type? ignored = null)
    {
        Dictionary<Type, FieldInfo[]?> fieldsByType = [];
        HashSet<object> seen = new(ReferenceEqualityComparer.Instance);
        Stack<object?> pending = new([root]);
        long size = 0;
        while (pending.TryPop(out var item))
        {
            if (item is null or 0 or 0UL or int[])
                continue;
            var type = item.GetType();
            size += type.IsPrimitive || !type.IsValueType ? FieldSize : 0;
            if (!fieldsByType.TryGetValue(type, out var fields))
                fieldsByType[type] = fields =
                    type.IsPrimitive || type == ignored || IsOutside(item) ? null : [.. GetFields(type)];
            if (fields is null || (!type.IsValueType && !seen.Add(item)))
                continue;
            size += type.IsValueType ? 0 : HeaderSize;
            if (item is string text)
                size += sizeof(char) * text.Length;
            else if (type.GetElementType() is { IsPrimitive: true })
                size += Buffer.ByteLength((Array)item);
            else
                foreach (var part in item as Array ?? Array.ConvertAll(fields, field => field.GetValue(item)))
                    pending.Push(part);
        }

        return size;
    }

    private static bool IsOutside(object item) =>
        item is MemberInfo or Pointer or Thread or ExecutionContext or SynchronizationContext or Task
        || item.GetType().Name == typeof(ConditionalWeakTable<,>).Name
        || item.GetType().Assembly.GetName().Name is "Dcp.Tests" or "Dcp.Simulation";

    private static IEnumerable<FieldInfo> GetFields(Type? type) =>
        type?.GetFields(
                BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic | BindingFlags.DeclaredOnly
            )
            .Concat(GetFields(type.BaseType))
        ?? [];
}
