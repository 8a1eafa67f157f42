using Gossip.Cli.Demo;
using Gossip.Core.Primitives;
using Gossip.Node.Sealing;
using Gossip.Node.Store;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Options;

namespace Gossip.Node.Tests.Hosting;

/// <summary>A host with a data directory and no key.</summary>
public sealed class OwnKeyTests : IAsyncDisposable
{
    readonly string root = Directory.CreateTempSubdirectory("gossip-own-key-").FullName;
    readonly NodeCluster cluster = new();
    readonly int usual = FreePorts.Take();

    string Data => Path.Combine(root, "data");

    string KeyFile => Path.Combine(Data, "own.key");

    public async ValueTask DisposeAsync()
    {
        await cluster.DisposeAsync();
        Directory.Delete(root, recursive: true);
    }

    [Fact]
    public async Task It_starts_alone_keeps_its_key_and_says_how_a_second_host_joins()
    {
        var list = await RunAsync();
        var key = await File.ReadAllTextAsync(KeyFile);
        if (!OperatingSystem.IsWindows()) Assert.Equal(UnixFileMode.UserRead | UnixFileMode.UserWrite, File.GetUnixFileMode(KeyFile));

        await StartAsync();
        var second = await StartAsync(options =>
        {
            options.DataFolder = Path.Combine(root, "second");
            options.Keyring = Keyring.Parse(key);
        });

        Assert.Equal(list, await ListOfAsync(second));
        Assert.Equal(key, await File.ReadAllTextAsync(KeyFile));
        Assert.Contains(cluster.Log.Lines, line =>
            line.Text.Contains("can join nobody", StringComparison.Ordinal) && line.Text.Contains(KeyFile, StringComparison.Ordinal));
        Assert.DoesNotContain(cluster.Log.Lines, line => line.Text.Contains(key.Trim(), StringComparison.Ordinal));
    }

    [Theory]
    [InlineData("Seeds", "10.0.0.7:7373", "Seeds needs it")]
    [InlineData("Discover", "true", "Discover needs it")]
    [InlineData("ExpectedHosts", "2", "ExpectedHosts needs it")]
    [InlineData("Advertise", "10.0.0.7", "Advertise needs it")]
    [InlineData("BindAddress", "0.0.0.0", "BindAddress needs it")]
    [InlineData("DataFolder", "", "set DataFolder")]
    [InlineData("Keyring", "", "missing or empty")]
    [InlineData("Keyring", null, "missing or empty")]
    public void A_cluster_setting_or_an_empty_key_is_an_error(string option, string? value, string expected)
    {
        var settings = new Dictionary<string, string?> { ["DataFolder"] = Data, [option] = value };
        var configuration = new ConfigurationBuilder().AddInMemoryCollection(settings).Build();
        using var services = new ServiceCollection().AddGossip(configuration).BuildServiceProvider();

        var error = Assert.Throws<OptionsValidationException>(() => services.GetRequiredService<IOptions<GossipOptions>>().Value);

        Assert.Contains(expected, error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void The_frameworks_binder_does_not_take_an_empty_key_for_none()
    {
        var configuration = new ConfigurationBuilder().AddInMemoryCollection([new("DataFolder", Data), new("Keyring", "")]).Build();
        using var services = new ServiceCollection().AddGossip(configuration.Bind).BuildServiceProvider();

        var error = Assert.ThrowsAny<Exception>(() => services.GetRequiredService<IOptions<GossipOptions>>().Value);

        Assert.Contains("gossip keygen", error.GetBaseException().Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_directory_of_a_cluster_needs_that_clusters_key()
    {
        var list = await RunAsync(options => options.Keyring = cluster.Keyring);

        var error = await Assert.ThrowsAsync<OptionsValidationException>(() => StartAsync());

        Assert.Contains("Keyring: required", error.Message, StringComparison.Ordinal);
        Assert.False(File.Exists(KeyFile));
        Assert.Equal(list, await RunAsync(options => options.Keyring = cluster.Keyring));
    }

    [Theory, InlineData(""), InlineData("AAAA"), InlineData("AAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA=")]
    public async Task A_damaged_key_is_never_replaced_and_a_copy_of_it_still_works(string damaged)
    {
        var list = await RunAsync();
        var copy = Keyring.Parse(await File.ReadAllTextAsync(KeyFile));
        await File.WriteAllTextAsync(KeyFile, damaged);

        var error = await Assert.ThrowsAsync<StoreFault>(() => StartAsync());

        Assert.Contains(KeyFile, error.Message, StringComparison.Ordinal);
        Assert.Equal(damaged, await File.ReadAllTextAsync(KeyFile));
        Assert.Equal(list, await RunAsync(options => options.Keyring = copy));
    }

    [Fact]
    public async Task A_key_that_is_configured_later_takes_over_the_data_and_is_needed_from_then_on()
    {
        var list = await RunAsync();

        Assert.Equal(list, await RunAsync(options => options.Keyring = cluster.Keyring));

        Assert.Contains("Set Keyring", (await Assert.ThrowsAsync<StoreFault>(() => StartAsync())).Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Only_the_holder_of_the_directory_writes_a_key()
    {
        using (FolderLock.Take(Data))
            Assert.Throws<StoreFault>(() => OwnKey.Apply(new GossipOptions { DataFolder = Data }, NullLogger.Instance));
        Assert.False(File.Exists(KeyFile));

        var old = await StartAsync();
        var list = await ListOfAsync(old);
        var next = StartAsync(options => options.Port = 0);
        await old.StopAsync(default);

        Assert.Equal(list, await ListOfAsync(await next));
    }

    Task<GossipNode> StartAsync(Action<GossipOptions>? configure = null) => cluster.StartAsync("", options =>
    {
        options.Name = options.BindAddress = null;
        options.Keyring = null;
        options.Port = null;
        options.UsualPort = usual;
        options.DataFolder = Data;
        options.Seeds.Clear();
        configure?.Invoke(options);
    });

    /// <returns>The id of the voter list, which a new cluster would not have.</returns>
    async Task<Uid> RunAsync(Action<GossipOptions>? configure = null)
    {
        var host = await StartAsync(configure);
        var list = await ListOfAsync(host);
        await host.StopAsync(default);
        return list;
    }

    static async Task<Uid> ListOfAsync(GossipNode host) =>
        (await NodeCluster.UntilAsync(host, view => view.Voters is not null)).Voters!.Row;
}
