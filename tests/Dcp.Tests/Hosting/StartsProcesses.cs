namespace Dcp.Tests.Hosting;

/// <summary>
/// Tests that start processes run alone: between fork and exec a child holds all sockets of this process, so a port
/// that another test has just closed would stay open.
/// </summary>
[CollectionDefinition(DisableParallelization = true)]
public sealed class StartsProcesses;
