namespace Gossip.Node.Tests.Processes;

/// <summary>Each of these tests keeps two processors busy with its hosts. Side by side they would starve each other.</summary>
[CollectionDefinition]
public sealed class BusyHosts;
