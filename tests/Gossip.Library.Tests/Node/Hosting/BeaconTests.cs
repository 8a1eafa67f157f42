using Gossip.Core.Primitives;
using Gossip.Node.Beacons;
using Gossip.Node.Sealing;
using Gossip.Node.Transport;

namespace Gossip.Node.Tests.Hosting;

/// <summary>Nothing here is sent. The end-to-end tests send beacons, inside network namespaces.</summary>
public sealed class BeaconTests
{
    readonly Keyring key = Keyring.Generate();

    [Fact]
    public void A_beacon_opens_only_whole_and_with_the_key_and_label_of_its_cluster()
    {
        var beacon = At(1, sentAt: 5) with { IsQuery = true };
        var bytes = beacon.Seal(key, "home");

        Assert.Equal(beacon, Beacon.Open(bytes, Keyring.Generate().Then(key), "home"));
        Assert.Null(Beacon.Open(bytes, Keyring.Generate(), "home"));
        Assert.Null(Beacon.Open(bytes, key, "abroad"));
        for (var i = 0; i < bytes.Length; i++)
        {
            Assert.Null(Beacon.Open(bytes.AsSpan(0, i), key, "home"));
            Assert.Null(Beacon.Open([.. bytes[..i], (byte)(bytes[i] ^ 1), .. bytes[(i + 1)..]], key, "home"));
        }
    }

    [Fact]
    public void No_byte_of_a_beacon_is_constant_and_its_length_does_not_depend_on_the_cluster()
    {
        var beacons = Enumerable.Range(0, 16).Select(_ => At(1, sentAt: 5).Seal(key, "home")).ToList();

        Assert.All(Enumerable.Range(0, beacons[0].Length), i => Assert.True(beacons.DistinctBy(bytes => bytes[i]).Count() > 1));
        Assert.Equal(beacons[0].Length, At(2, sentAt: 9).Seal(Keyring.Generate(), "a much longer label").Length);
    }

    [Fact]
    public void A_replayed_beacon_does_not_keep_its_sender_a_seed()
    {
        var table = new BeaconTable();
        Assert.True(table.Add(At(1, sentAt: 5), now: 0));

        Assert.False(table.Add(At(1, sentAt: 5), BeaconTable.LifetimeMs));
        Assert.False(table.Add(At(1, sentAt: 4), BeaconTable.LifetimeMs));
        Assert.Empty(table.Seeds(BeaconTable.LifetimeMs));
    }

    [Fact]
    public void Recorded_beacons_of_many_former_nodes_do_not_hide_a_live_one()
    {
        var table = new BeaconTable();
        var recorded = Enumerable.Range(2, BeaconTable.MaxEntries + 100).Select(i => At((uint)i, sentAt: i)).ToList();
        foreach (var beacon in recorded) table.Add(beacon, now: 0);
        table.Add(At(1, sentAt: 1_000_000), now: 1);

        Assert.DoesNotContain(recorded, beacon => table.Add(beacon, now: 2));
        Assert.Contains(At(1, 0).Address, table.Seeds(now: 2));
        Assert.Equal(BeaconTable.MaxSeeds, table.Seeds(now: 2).Length);
    }

    static Beacon At(uint ip, long sentAt) => new(NodeAddress.V4(ip, 7373), TransportKind.Sockets, sentAt, IsQuery: false);
}
