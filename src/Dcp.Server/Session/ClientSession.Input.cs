using System.Runtime.CompilerServices;
using Dcp.Server.Sql;
using Dcp.Wire;

namespace Dcp.Server.Session;

/// <content>
/// The client's input after its login. It only changes through these members, so the parsed request is never outdated.
/// </content>
internal sealed partial class ClientSession
{
    /// <summary>The position in the client's stream.</summary>
    internal long ConsumedBytes { get; private set; }

    /// <summary>All input of the client has been dealt with.</summary>
    internal bool HasNoInput => Connection.Input.IsEmpty && ToServer.IsBetweenMessages;

    /// <summary>The rules by which the database reads the client's next text.</summary>
    internal LexerRules LexerRules =>
        StateTracker is { MayChangeLexerRules: true } && Lease.Server is { Replies.IsBusy: true }
            ? Reported.Rules | LexerRules.Uncertain
            : Reported.Rules;

    /// <summary>The effects of the database's objects, as far as they matter for this client.</summary>
    internal SchemaEffects SchemaEffects =>
        StateTracker is null && ReadRouter is null
            ? Lease.Observer?.Schema ?? SchemaEffects.Untracked
            : Pool!.Database.Schema.Effects;

    /// <summary>Analyzes a text other than the first one of the next request.</summary>
    /// <param name="sql">Empty if it has not arrived whole.</param>
    internal SqlAnalysis Analyze(ReadOnlySpan<byte> sql) =>
        sql.IsEmpty ? SqlAnalysis.TooLong : SqlAnalysis.Analyze(sql, LexerRules, SchemaEffects);

    /// <summary>The next request. It is valid until the input changes, so not after an await.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    internal ClientRequest PeekRequest()
    {
        var request = _request ??= new ClientRequest(this);
        request.Refresh();
        return request;
    }

    internal void ConsumeInput(int count)
    {
        Connection.Consume(count);
        ConsumedBytes += count;
        InvalidateRequest();
    }

    /// <summary>Puts messages back into the input, so that they are the next request.</summary>
    internal void PrependInput(ReadOnlySpan<byte> messages)
    {
        Connection.PrependInput(messages);
        ConsumedBytes -= messages.Length;
        InvalidateRequest();
    }

    /// <inheritdoc cref="ClientRequest.AdoptAnalysis"/>
    internal void AdoptAnalysis(FrontendCode type, int bodyLength, in SqlAnalysis analysis) =>
        _request?.AdoptAnalysis(type, bodyLength, analysis);

    /// <summary>Discards the parsed request, because the input or a statement that it names may have changed.</summary>
    internal void InvalidateRequest() => _request?.Invalidate();
}
