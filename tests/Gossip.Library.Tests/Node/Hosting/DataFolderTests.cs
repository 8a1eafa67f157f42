using System.Net;
using System.Net.Sockets;
using Gossip.Node.Store;

namespace Gossip.Node.Tests.Hosting;

public sealed class DataFolderTests : IDisposable
{
    readonly string directory = Directory.CreateTempSubdirectory("gossip-volume-").FullName;

    public void Dispose() => Directory.Delete(directory, recursive: true);

    [Fact]
    public async Task A_second_node_waits_for_the_directory_and_takes_the_name_and_port_of_the_first()
    {
        await using var cluster = new NodeCluster();
        var old = await cluster.StartAsync("container-1", options => options.DataFolder = directory);
        var address = old.Address;

        var starting = cluster.StartAsync("", options =>
        {
            options.Name = null;
            options.DataFolder = directory;
            options.Port = address.Port;
        });
        await cluster.Log.AwaitAsync(line => line.Text.Contains("waiting up to", StringComparison.Ordinal));
        Assert.False(starting.IsCompleted);
        await old.StopAsync(default);

        var next = await starting;
        Assert.Equal("container-1", next.Name);
        Assert.Equal(address, next.Address);
    }

    [Fact]
    public async Task A_port_that_outlives_the_lock_is_waited_for()
    {
        using var lingering = new UdpClient(new IPEndPoint(IPAddress.Loopback, 0));

        var wait = PortWait.UntilFreeAsync((IPEndPoint)lingering.Client.LocalEndPoint!, default);
        Assert.False(wait.IsCompleted);
        lingering.Close();

        await wait;
    }

    [Fact]
    public async Task The_wait_ends_with_an_error_that_names_the_other_process()
    {
        await using var cluster = new NodeCluster();
        using var held = FolderLock.Take(directory);

        var error = await Assert.ThrowsAsync<StoreFault>(() => cluster.StartAsync("a", options =>
        {
            options.DataFolder = directory;
            options.DataFolderTimeout = TimeSpan.Zero;
        }));

        Assert.Contains($"pid {Environment.ProcessId}", error.Message, StringComparison.Ordinal);
    }
}
