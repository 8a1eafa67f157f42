using Gossip.Core.Images;
using Gossip.Core.Primitives;

namespace Gossip.Core.Tests.Images;

public sealed class BlobTrackerTests
{
    readonly List<BlobTransfer> active = [];
    readonly BlobTracker tracker;

    public BlobTrackerTests() => tracker = new BlobTracker(active.Add);

    BlobTransfer Begin(string node, string blob = "blob")
    {
        var transfer = new BlobTransfer(blob, node);
        tracker.Begin(transfer);
        return transfer;
    }

    [Fact]
    public void A_hundred_nodes_cost_the_origin_one_download_and_take_few_rounds()
    {
        var all = Enumerable.Range(0, 100).Select(index => Begin($"n{index}")).ToList();

        var rounds = 0;
        for (; active.Count > 0; rounds++)
        {
            var finished = active.ToList();
            active.Clear();
            foreach (var transfer in finished) tracker.End(transfer, hasBlob: true);
        }

        Assert.Single(all, transfer => transfer.Source == BlobTracker.Origin);
        Assert.DoesNotContain(all, transfer => transfer.Source is null);
        Assert.Equal(6, rounds); // one, and then three times as many holders each round
    }

    [Fact]
    public void The_next_node_goes_to_the_origin_when_the_first_gives_up()
    {
        var (first, second, third) = (Begin("a"), Begin("b"), Begin("c"));

        tracker.End(first, hasBlob: false);

        Assert.Equal([BlobTracker.Origin, null], new[] { second.Source, third.Source });
    }

    [Fact]
    public void A_node_that_asks_again_is_not_sent_to_itself()
    {
        tracker.End(Begin("a"), hasBlob: true);

        Assert.Equal(BlobTracker.Origin, Begin("a").Source);
    }

    [Fact]
    public void It_forgets_the_blobs_that_were_asked_for_longest_ago()
    {
        for (var blob = 0; blob <= BlobTracker.MaxIdleBlobs; blob++) tracker.End(Begin("a", $"blob{blob}"), hasBlob: true);

        Assert.Equal([BlobTracker.Origin, "a"], new[] { Begin("b", "blob0").Source, Begin("b", "blob1").Source });
    }

    [Fact]
    public void With_dying_and_lying_nodes_all_others_get_the_blob_and_try_no_bad_peer_twice()
    {
        for (var seed = 1UL; seed <= 200; seed++)
        {
            var random = new RandomStream(seed);
            var waiting = Enumerable.Range(0, 20).Select(index => $"n{index}").ToList();
            var (blob, bad) = ($"blob{seed}", new HashSet<string>());
            var (open, tried, good) = (new HashSet<BlobTransfer>(), new HashSet<(string, string)>(), 0);
            while (waiting.Count + active.Count > 0)
            {
                Assert.All(active.CountBy(one => one.Source!), load => Assert.InRange(load.Value, 1, load.Key == "" ? 1 : 2));
                if (waiting.Count > 0 && (active.Count == 0 || random.Chance(0.5)))
                {
                    open.Add(Begin(waiting[^1], blob));
                    waiting.RemoveAt(waiting.Count - 1);
                    continue;
                }
                var transfer = active[random.Below(active.Count)];
                active.Remove(transfer);
                Assert.True(tried.Add((transfer.Node, transfer.Source!)), $"seed {seed}: the same source twice");
                Assert.False(transfer.Source == BlobTracker.Origin && good > 0, $"seed {seed}: to the origin");
                if (bad.Contains(transfer.Source!))
                {
                    tracker.Retry(transfer);
                    continue;
                }
                var dies = random.Chance(0.1);
                if (random.Chance(0.2)) bad.Add(transfer.Node);
                else if (!dies) good++;
                open.Remove(transfer);
                tracker.End(transfer, hasBlob: !dies);
            }
            Assert.Empty(open);
        }
    }
}
