namespace Dcp.SystemTests.Isolation;

/// <summary>Classes that share one fixture, and so run one after the other.</summary>
[CollectionDefinition(nameof(IsolationFixture))]
public sealed class IsolationCollection : ICollectionFixture<IsolationFixture>;
