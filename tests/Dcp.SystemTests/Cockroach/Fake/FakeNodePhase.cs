namespace Dcp.SystemTests.Cockroach.Fake;

/// <summary>
/// Phases of a node between start and end; the steps of a drain as CockroachDB documents them (Node Shutdown).
/// </summary>
internal enum FakeNodePhase
{
    Up,

    /// <summary><c>/health?ready=1</c> returns 503; connections are still accepted.</summary>
    Waiting,

    /// <summary>New connections are refused with 57P01.</summary>
    Rejecting,

    /// <summary>Connections are closed as soon as they are idle.</summary>
    Closing,

    /// <summary>No process.</summary>
    Down,
}
