using Microsoft.Extensions.DependencyInjection;

namespace Gossip;

/// <summary>Settings of a <see cref="TestCluster"/>.</summary>
public sealed class TestClusterOptions
{
    /// <summary>The time at which the first hosts start. Default: 1 January 2030, 12:00 UTC.</summary>
    public DateTimeOffset StartTime { get; init; } = new(2030, 1, 1, 12, 0, 0, TimeSpan.Zero);

    /// <summary>Seeds the nodes' random choices. Another seed may place work on other hosts.</summary>
    public int Seed { get; init; }

    /// <summary>Runs after the app has registered its services, at each start of a host. Use it to replace services with fakes.</summary>
    public Action<TestHost, IServiceCollection>? ConfigureServices { get; init; }

    /// <summary>Command-line arguments for an app that is started through its entry point, such as <c>--Mail:Server=none</c>.</summary>
    public IReadOnlyList<string> Args { get; init; } = [];

    /// <summary>Whether the clock skips the time in which the cluster is idle. If false, every probe and lease renewal runs.</summary>
    public bool SkipIdleTime { get; init; } = true;
}
