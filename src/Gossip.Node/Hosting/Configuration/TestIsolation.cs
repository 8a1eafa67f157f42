using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;

namespace Gossip.Node.Configuration;

/// <summary>Keeps the host of a <c>WebApplicationFactory</c> to itself. See <see cref="GossipOptions.IsolateInTests"/>.</summary>
sealed class TestIsolation(IServiceCollection registered, IServiceProvider services) : IPostConfigureOptions<GossipOptions>
{
    readonly string hostName = $"test-{Random.Shared.Next():x8}";

    public void PostConfigure(string? name, GossipOptions options)
    {
        if (!options.IsolateInTests || FactoryTest.Find(registered, services) is not { } test) return;
        var before = Describe(options);
        Isolate(options, test);
        options.IgnoredInTest = [.. before.Except(Describe(options)).Except(Describe(new GossipOptions()))];
    }

    static string[] Describe(GossipOptions options) =>
    [
        .. options.Seeds.Select(seed => $"Seeds={seed}"),
        $"SeedSource={options.SeedSource}",
        $"Discover={options.Discover}",
        $"Port={options.Port}",
        $"BindAddress={options.BindAddress}",
        $"Advertise={options.Advertise}",
        $"ExpectedHosts={options.ExpectedHosts}",
        $"DataFolder={options.DataFolder}",
    ];

    void Isolate(GossipOptions options, FactoryTest test)
    {
        var inCode = test.OptionsInCode();
        if (inCode.DataFolder is null && !test.Sets(options.DataFolder))
        {
            // The app's own key stays in its directory.
            if (options.DataFolder is not null) options.Keyring ??= Keyring.Generate();
            options.DataFolder = null;
            options.TemporaryData = true;
        }
        if (inCode.SeedSource is null) options.SeedSource = null;
        if (!inCode.Discover && !test.SetsKey(nameof(options.Discover))) options.Discover = false;
        foreach (var seed in options.Seeds.Where(seed => !inCode.Seeds.Contains(seed) && !test.Sets(seed)).ToList())
            options.Seeds.Remove(seed);

        // Not the default port, where the developer's app listens or would look for a peer. But a test may name it as a seed.
        var isOwnSeed = options.Seeds.Any(seed => seed.EndsWith($":{options.Port ?? options.UsualPort}", StringComparison.Ordinal));
        if (inCode.Port is null && !test.Sets($"{options.Port}") && !isOwnSeed) options.Port = 0;
        // Hosts that a test joins need different names. A data directory keeps the one that it has.
        if (options.Port == 0) options.Name = DataFolder.NodeName(options) ?? hostName;
        if (options.HasSeeds) return;

        if (inCode.BindAddress is null && !test.Sets(options.BindAddress)) options.BindAddress = "127.0.0.1";
        if (inCode.Advertise is null && !test.Sets(options.Advertise)) options.Advertise = null;
        // Alone, it would never have voters, and so no locks, singletons or schedules.
        if (inCode.ExpectedHosts == 0 && !test.SetsKey(nameof(options.ExpectedHosts))) options.ExpectedHosts = 0;
        if (!inCode.Guest && !test.SetsKey(nameof(options.Guest))) options.Guest = false;
    }
}
