using System.Buffers.Binary;
using System.Reflection;
using System.Reflection.Emit;

namespace Dcp.Tests.Conventions;

/// <summary>Finds the types and methods that a type uses, from its compiled code.</summary>
internal static class CallGraph
{
    private const BindingFlags DeclaredMembers =
        BindingFlags.Public
        | BindingFlags.NonPublic
        | BindingFlags.Instance
        | BindingFlags.Static
        | BindingFlags.DeclaredOnly;

    private static readonly Dictionary<short, OpCode> s_opCodes = typeof(OpCodes)
        .GetFields()
        .Select(field => (OpCode)field.GetValue(null)!)
        .ToDictionary(opCode => opCode.Value);

    internal static IEnumerable<MethodBase> MethodsOf(Type type) =>
        type.GetMethods(DeclaredMembers).Concat<MethodBase>(type.GetConstructors(DeclaredMembers));

    /// <summary>The instructions of a method that refer to a method or a type.</summary>
    internal static IEnumerable<(OpCode Code, MemberInfo Member)> OperandsOf(MethodBase method)
    {
        if (method.GetMethodBody()?.GetILAsByteArray() is not { } body)
            yield break;
        for (var position = 0; position < body.Length; )
        {
            var opCode = s_opCodes[body[position] == 0xFE ? (short)(0xFE00 | body[position + 1]) : body[position]];
            position += opCode.Size;
            if (opCode.OperandType is OperandType.InlineMethod or OperandType.InlineType)
            {
                var member = method.Module.ResolveMember(
                    BinaryPrimitives.ReadInt32LittleEndian(body.AsSpan(position)),
                    method.DeclaringType!.GetGenericArguments(),
                    method.IsGenericMethod ? method.GetGenericArguments() : null
                );
                yield return (opCode, member!);
            }

            position += opCode.OperandType switch
            {
                OperandType.InlineNone => 0,
                OperandType.ShortInlineBrTarget or OperandType.ShortInlineI or OperandType.ShortInlineVar => 1,
                OperandType.InlineVar => 2,
                OperandType.InlineI8 or OperandType.InlineR => 8,
                OperandType.InlineSwitch => 4 + (4 * BinaryPrimitives.ReadInt32LittleEndian(body.AsSpan(position))),
                _ => 4,
            };
        }
    }
}
