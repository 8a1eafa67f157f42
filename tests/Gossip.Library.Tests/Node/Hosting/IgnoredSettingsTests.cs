using Gossip.Node.Configuration;

namespace Gossip.Node.Tests.Hosting;

public sealed class IgnoredSettingsTests
{
    [Fact]
    public void On_Windows_the_work_with_FastFailover_is_named()
    {
        var options = new GossipOptions().AddSingleton("plain", (_, _) => Task.CompletedTask);
        Assert.Empty(IgnoredSettings.Of(options, isWindows: true));

        options.AddSingleton("prices", (_, _) => Task.CompletedTask, singleton => singleton.FastFailover = true);
        options.AddShards("tenants", 2, (_, _) => Task.CompletedTask, set => set.FastFailover = set.Exclusive = true);

        Assert.StartsWith("FastFailover of prices, tenants has no effect", Assert.Single(IgnoredSettings.Of(options, isWindows: true)));
        Assert.Empty(IgnoredSettings.Of(options, isWindows: false));
    }
}
