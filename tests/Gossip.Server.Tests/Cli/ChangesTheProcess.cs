namespace Gossip.Cli.Tests;

/// <summary>Tests that set environment variables or replace the console. They run one at a time, after the others.</summary>
[CollectionDefinition(DisableParallelization = true)]
public sealed class ChangesTheProcess;
