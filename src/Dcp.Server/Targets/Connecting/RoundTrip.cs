namespace Dcp.Server.Targets;

/// <summary>
/// The network's round trip to one address, measured from exchanges that dcp makes anyway. Any thread.
/// </summary>
/// <remarks>
/// The database's fastest response counts, so load cannot raise the value. Only TCP's handshakes can, because a kernel
/// answers them however busy its database is. They show that an address has moved away. A proxy answers them itself,
/// so a move behind a proxy looks like load.
/// </remarks>
internal sealed class RoundTrip
{
    /// <summary>A login has one round trip for TCP, up to three for TLS, and three for SCRAM.</summary>
    internal const int PerLogin = 7;

    /// <summary>No route is this long. TCP repeats a handshake after this time if the host's backlog is full.</summary>
    private const long Unknown = TimeSpan.TicksPerSecond;

    private readonly Lock _gate = new();
    private long? _lastHandshake;
    private long _handshake = Unknown;
    private long _negotiation = Unknown;
    private long _response = Unknown;
    private long _inherited = Unknown;
    private volatile bool _hasStartupResponse;
    private volatile bool _hasLaterResponse;

    /// <summary>Null if it was not measured yet.</summary>
    /// <remarks>One kind of response is no evidence: all logins may be slow, or the only query so far.</remarks>
    internal TimeSpan? Value => AtLeastHandshake(_hasStartupResponse && _hasLaterResponse ? _response : _inherited);

    /// <summary>
    /// The time that a deadline adds for each round trip. It accepts weaker evidence than <see cref="Value"/>, or the
    /// first check of a far host would time out before it has measured anything.
    /// </summary>
    internal TimeSpan Allowance =>
        AtLeastHandshake(
            _hasStartupResponse ? _response
            : _inherited < Unknown ? _inherited
            : _negotiation
        ) ?? TimeSpan.Zero;

    /// <summary>The last new connection got a response, even if it timed out later.</summary>
    internal bool IsAnswering { get; set; }

    /// <summary>Uses the old process's value until this one has its own.</summary>
    internal void Inherit(TimeSpan time) => _inherited = time.Ticks;

    /// <summary>Records TCP's handshake. A single slow one may be a delay in dcp itself.</summary>
    internal void RecordHandshake(TimeSpan time)
    {
        if (time.Ticks >= Unknown)
            return;
        lock (_gate)
            (_handshake, _lastHandshake) = (Math.Min(time.Ticks, _lastHandshake ?? Unknown), time.Ticks);
    }

    /// <summary>Records a step in the negotiation of TLS, which a local proxy may have answered.</summary>
    internal void RecordNegotiation(TimeSpan time)
    {
        lock (_gate)
            _negotiation = Math.Min(_negotiation, time.Ticks);
    }

    /// <summary>Records the response to a startup packet.</summary>
    internal void RecordStartup(TimeSpan time)
    {
        LowerTo(time.Ticks);
        _hasStartupResponse = true;
    }

    /// <summary>
    /// Records the response to a password or a query. The caller must be sure that its request has caused the message,
    /// because a time that is too short would stay.
    /// </summary>
    internal void RecordResponse(TimeSpan time)
    {
        if (_hasLaterResponse && time.Ticks >= _response && (time.Ticks >= _handshake || _handshake == Unknown))
            return;
        LowerTo(time.Ticks);
        _hasLaterResponse = true;
    }

    private void LowerTo(long ticks)
    {
        lock (_gate)
        {
            _response = Math.Min(_response, ticks);
            if (_handshake < Unknown)
                _handshake = Math.Min(_handshake, ticks);
        }
    }

    private TimeSpan? AtLeastHandshake(long ticks) =>
        (ticks, _handshake) switch
        {
            (< Unknown, < Unknown and var handshake) => new TimeSpan(Math.Max(ticks, handshake)),
            (< Unknown, _) => new TimeSpan(ticks),
            (_, < Unknown and var handshake) => new TimeSpan(handshake),
            _ => null,
        };
}
