using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Templates;
using Gossip.Networking.Tracking;

namespace Gossip.Networking.Tests.Tracking;

public sealed class ConnectionCounterTests
{
    static readonly ObjectName Web = new("Service", "default", "web"), Peers = Web with { Name = "peers" };
    static readonly Ipv4Range Range = ClusterRanges.Legacy.Pods with { Bits = 23 };
    static readonly Ipv4 Machine = Ipv4.TryParse("192.0.2.1")!.Value, ClusterIp = ClusterRanges.Legacy.Services[77];
    static readonly Ipv4 Pod = Range[2], Sibling = Range[3], Client = Range[4], Deleted = Range[5];

    static readonly NetworkPlan Plan = new(
        [new("web", PortProtocol.Tcp, [new(ClusterIp, 80), new(null, 30080)], [new(Pod, 8080)], false, true) { Service = Web }],
        [new("default", "peers", null, "", [], [new("a", Pod), new("b", Sibling)])], [], [Pod, Sibling, Client])
    {
        Claimed = [Range],
    };

    readonly ConnectionCounter counter;
    readonly Clock clock = new();
    TrackedConnection[] table = [];
    bool isCallerThere = true;

    public ConnectionCounterTests() => counter = new ConnectionCounter(
        each => Array.ForEach(table, each), new VanishedCallers(due => Task.FromResult(isCallerThere ? [] : due), clock));

    [Fact]
    public void A_silent_connection_counts_for_as_long_as_its_caller_responds_to_probes()
    {
        Assert.DoesNotContain(false, CountedFor(seconds: 3600));
        isCallerThere = false;
        Assert.InRange(Array.IndexOf(CountedFor(seconds: 180), false), 60, 125);
        isCallerThere = true;
        Assert.True(CountedFor(seconds: 65)[^1]);

        bool[] CountedFor(int seconds) => [.. Enumerable.Range(0, seconds).Select(_ =>
        {
            clock.Seconds++;
            return Count(Open(Machine, ClusterIp, 80)).ContainsKey(Web);
        })];
    }

    [Fact]
    public void Each_caller_is_named_once()
    {
        table = [Open(Client, ClusterIp, 80), Open(Client, ClusterIp, 80) with { Id = 2 }];
        List<Ipv4> callers = [];
        counter.Count(Plan, _ => true, (_, caller) => callers.Add(caller));
        Assert.Equal([Client], callers);
    }

    [Fact]
    public void Open_connections_count_at_each_address_of_a_service() =>
        Assert.Equal(new() { [Web] = 2 }, Count(Open(Client, ClusterIp, 80), Open(Machine, Machine, 30080)));

    [Fact]
    public void A_connection_between_two_samples_is_seen_once()
    {
        var closed = Open(Client, ClusterIp, 80) with { IsOpen = false, SecondsLeft = 119 };
        Assert.Equal(new() { [Web] = 0 }, Count(closed));
        Assert.Empty(Count(closed with { SecondsLeft = 114 }));
        Assert.Equal(new() { [Web] = 0 }, Count(closed)); // another between the same ports
    }

    [Fact]
    public void Probes_replicas_and_deleted_pods_keep_nothing_awake() =>
        Assert.Empty(Count(Open(Machine, Pod, 8080), Open(Sibling, Pod, 8080), Open(Deleted, ClusterIp, 80)));

    [Fact]
    public void A_client_of_a_headless_service_keeps_it_awake() => Assert.Equal(new() { [Peers] = 0 }, Count(Open(Client, Pod, 8080)));

    static TrackedConnection Open(Ipv4 from, Ipv4 to, ushort port) =>
        new(1, PortProtocol.Tcp, new Flow(from, 40_000, to, port), new Flow(Pod, 8080, from, 40_000), 432_000, IsOpen: true);

    Dictionary<ObjectName, int> Count(params TrackedConnection[] connections)
    {
        table = connections;
        return counter.Count(Plan, _ => true);
    }

    sealed class Clock : TimeProvider
    {
        public long Seconds { get; set; }

        public override long GetTimestamp() => Seconds * TimestampFrequency;
    }
}
