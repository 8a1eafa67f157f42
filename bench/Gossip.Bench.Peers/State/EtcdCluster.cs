using dotnet_etcd;
using Etcdserverpb;
using Gossip.Cli.Demo;
using Grpc.Core;

namespace Gossip.Bench.Peers.State;

/// <summary>Three etcd members on loopback with their defaults, and a host that writes to them through gRPC.</summary>
sealed class EtcdCluster
{
    readonly string server = ServerProcess.Find("etcd", "Debian's etcd-server");

    /// <returns>The members' URLs for clients.</returns>
    public async Task<string[]> StartAsync(BenchRun run)
    {
        var (clients, peers) = (NewUrls(), NewUrls());
        var members = clients.Select((url, index) => new ServerProcess(run, server,
        [
            "--name", $"member{index}", "--data-dir", Path.Combine(run.NewDirectory(), "data"),
            "--listen-client-urls", url, "--advertise-client-urls", url,
            "--listen-peer-urls", peers[index], "--initial-advertise-peer-urls", peers[index],
            "--initial-cluster", string.Join(',', peers.Select((peer, at) => $"member{at}={peer}")),
        ])).ToArray();
        foreach (var member in members) await member.WaitForAsync("ready to serve client requests");
        Console.Error.WriteLine($"etcd {(await StatusAsync(clients[0])).Version}");
        return clients;

        static string[] NewUrls() => [.. FreePorts.Take(BenchRun.Hosts).Select(port => $"http://127.0.0.1:{port}")];
    }

    public static async Task<string> LeaderAsync(string[] urls)
    {
        foreach (var url in urls)
            if (await StatusAsync(url) is var status && status.Leader == status.Header.MemberId) return url;
        throw new IOException("etcd has no leader");
    }

    /// <param name="urls">The writers are spread evenly over these members, with one connection to each.</param>
    public static Task RunHostAsync(string[] urls)
    {
        var clients = Array.ConvertAll(urls, Connect);
        _ = StateLoad.RunAsync((writer, key, value) => clients[writer % clients.Length].PutAsync(key, value));
        return StateLoad.ServeAsync();
    }

    static async Task<StatusResponse> StatusAsync(string url)
    {
        using var client = Connect(url);
        return await client.StatusAsync(new StatusRequest());
    }

    static EtcdClient Connect(string url) =>
        new(url, configureChannelOptions: channel => channel.Credentials = ChannelCredentials.Insecure);
}
