using System.Text;
using Dcp.Wire;

namespace Dcp.Server.Sql;

/// <summary>The kinds of <see cref="SessionStep"/>.</summary>
internal enum StepKind : byte
{
    /// <summary>A setting gets a value.</summary>
    Set,

    /// <summary>A setting returns to its default.</summary>
    Reset,
    ResetAll,
    DiscardAll,
    DiscardSequences,
    DeallocateAll,
    UnlistenAll,
    UnlockAll,

    /// <summary>CLOSE ALL and DISCARD TEMP, which release objects that only a pinned client can have.</summary>
    ReleaseObjects,
    Prepare,
    Begin,

    /// <summary>The transaction ends, and with it its settings.</summary>
    End,

    /// <summary>ROLLBACK TO a savepoint, which restores earlier settings.</summary>
    RollbackToSavepoint,
}

/// <summary>One thing that a statement does to its session or its transaction.</summary>
/// <param name="Value">In the form that set_config takes.</param>
/// <param name="IsLocal">The step only holds until the end of the transaction.</param>
/// <param name="Tag">The statement's command tag; null if it is not a command, or has further steps.</param>
internal readonly record struct SessionStep(
    StepKind Kind,
    StepArgument Name = default,
    StepArgument Value = default,
    StepArgument IsLocal = default,
    string? Tag = null
)
{
    /// <summary>The step may not happen although its statement succeeds, or happen more than once.</summary>
    internal bool IsUncertain { get; init; }
}

/// <summary>
/// An argument of a step: a literal, or the 1-based number of the parameter that holds it. The default means unknown.
/// </summary>
internal readonly record struct StepArgument(string? Text, int ParameterNumber = 0)
{
    internal static StepArgument From(bool value) => new(value ? "true" : "false");

    /// <summary>The text; null if it is unknown.</summary>
    /// <param name="bind">The body of the Bind with the parameters; empty if there is none.</param>
    internal string? GetText(ReadOnlySpan<byte> bind, LexerRules rules)
    {
        if (ParameterNumber == 0 || !BindMessage.TryParse(bind, out var message))
            return Text;

        var number = 0;
        foreach (var parameter in message.Parameters)
        {
            if (++number == ParameterNumber)
                return parameter.IsNull ? null : Decode(parameter.Bytes, rules);
        }

        return null;
    }

    /// <summary>The value is a parameter that is bound to NULL.</summary>
    internal bool IsNull(ReadOnlySpan<byte> bind)
    {
        if (ParameterNumber == 0 || !BindMessage.TryParse(bind, out var message))
            return false;

        var number = 0;
        foreach (var parameter in message.Parameters)
        {
            if (++number == ParameterNumber)
                return parameter.IsNull;
        }

        return false;
    }

    /// <summary>The truth value, also in binary form; null if it is unknown.</summary>
    internal bool? GetBoolean(ReadOnlySpan<byte> bind) =>
        GetText(bind, LexerRules.Standard)?.ToLowerInvariant() switch
        {
            "true" or "t" or "on" or "yes" or "1" or "\u0001" => true,
            "false" or "f" or "off" or "no" or "0" or "\0" => false,
            _ => null,
        };

    /// <summary>Null if the bytes cannot be sent again unchanged, because they are not UTF8.</summary>
    internal static string? Decode(ReadOnlySpan<byte> bytes, LexerRules rules) =>
        Ascii.IsValid(bytes) || ((rules & ~LexerRules.BackslashEscapes) == 0 && System.Text.Unicode.Utf8.IsValid(bytes))
            ? Encoding.UTF8.GetString(bytes)
            : null;
}
