using Dcp.Server.Sql;

namespace Dcp.Server.Session;

/// <summary>The state probe that was sent in the packet of a client's request, to save a round trip.</summary>
internal struct PendingProbes
{
    /// <summary>The inline probe's result, if that has arrived in one piece with the client's response.</summary>
    private StateProbeResult? _inlineResult;

    /// <summary>The probe behind the request; null if there is none.</summary>
    internal StateProbe? PipelinedProbe { get; private set; }

    /// <summary>The probe before the request's Sync; null if there is none.</summary>
    internal StateProbe? InlineProbe { get; private set; }

    internal readonly bool HasAny => PipelinedProbe is not null || InlineProbe is not null;

    internal void OnPipelined(StateProbe probe) => PipelinedProbe = probe;

    internal void OnInline(StateProbe probe) => InlineProbe = probe;

    internal void OnInlineResult(StateProbeResult result) => _inlineResult = result;

    /// <summary>Forgets an inline probe whose result the relay has dropped. The probe then has to run again.</summary>
    internal void DropUnanswered()
    {
        if (InlineProbe is not null && _inlineResult is null)
            InlineProbe = null;
    }

    internal StateProbe? TakePipelined()
    {
        var probe = PipelinedProbe;
        PipelinedProbe = null;
        return probe;
    }

    /// <summary>Ends the inline probe. Returns its result if it was the given probe.</summary>
    internal StateProbeResult? TakeInlineResult(StateProbe? probe)
    {
        var result = ReferenceEquals(probe, InlineProbe) ? _inlineResult : null;
        (InlineProbe, _inlineResult) = (null, null);
        return result;
    }
}
