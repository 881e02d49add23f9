using System.Collections.Immutable;

namespace Dcp.Workload.Workloads.Script;

/// <summary>The right side of a <c>\set</c>, or a condition. Immutable, so that all clients can share it.</summary>
internal abstract record Expression
{
    /// <exception cref="ScriptException">
    /// Evaluation failed, for example by division by zero, overflow or an undefined variable.
    /// </exception>
    public abstract ScriptValue Evaluate(ScriptContext context);

    internal sealed record Constant(ScriptValue Value) : Expression
    {
        public override ScriptValue Evaluate(ScriptContext context) => Value;
    }

    internal sealed record Variable(string Name) : Expression
    {
        public override ScriptValue Evaluate(ScriptContext context) => context.Get(Name);
    }

    /// <summary>A function call. The result is NULL if any argument is.</summary>
    internal sealed record Call(ScriptFunction Function, ImmutableArray<Expression> Arguments) : Expression
    {
        public override ScriptValue Evaluate(ScriptContext context)
        {
            var values = new ScriptValue[Arguments.Length];
            var hasNull = false;
            for (var i = 0; i < values.Length; i++)
            {
                values[i] = Arguments[i].Evaluate(context);
                hasNull |= values[i].IsNull;
            }

            if (hasNull)
                return default;
            foreach (ref var value in values.AsSpan())
                value = value.ToNumber();
            return Function.Evaluate(context.Random, values);
        }
    }

    internal sealed record Binary(ScriptOperator Operator, Expression Left, Expression Right) : Expression
    {
        public override ScriptValue Evaluate(ScriptContext context) =>
            Operator.Apply(Left.Evaluate(context), Right.Evaluate(context));
    }

    /// <summary>AND and OR, with short-circuit evaluation.</summary>
    /// <param name="ShortCircuitValue">The left value that decides the result: true for OR, false for AND.</param>
    internal sealed record LogicalOperation(bool ShortCircuitValue, Expression Left, Expression Right) : Expression
    {
        public override ScriptValue Evaluate(ScriptContext context)
        {
            var left = Left.Evaluate(context);
            if (left.IsNull || left.ToBoolean() == ShortCircuitValue)
                return left;
            var right = Right.Evaluate(context);
            return right.IsNull ? right : new ScriptValue(right.ToBoolean());
        }
    }

    internal sealed record Not(Expression Operand) : Expression
    {
        public override ScriptValue Evaluate(ScriptContext context)
        {
            var value = Operand.Evaluate(context);
            return value.IsNull ? value : new ScriptValue(!value.ToBoolean());
        }
    }

    /// <param name="Expected">True, false, or null for NULL.</param>
    internal sealed record IsTest(Expression Operand, bool? Expected) : Expression
    {
        public override ScriptValue Evaluate(ScriptContext context)
        {
            var value = Operand.Evaluate(context);
            return new ScriptValue(
                Expected is bool expected ? value.IsBoolean && value.ToBoolean() == expected : value.IsNull
            );
        }
    }

    /// <param name="Else">NULL if there is no ELSE.</param>
    internal sealed record Case(IReadOnlyList<(Expression When, Expression Then)> Branches, Expression Else)
        : Expression
    {
        public override ScriptValue Evaluate(ScriptContext context)
        {
            foreach (var (when, then) in Branches)
            {
                if (when.Evaluate(context).IsTrue)
                    return then.Evaluate(context);
            }

            return Else.Evaluate(context);
        }
    }
}
