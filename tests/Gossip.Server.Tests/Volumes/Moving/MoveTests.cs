using Gossip.Core.Ports;
using Gossip.Volumes.Moving;

namespace Gossip.Volumes.Tests.Moving;

[SystemTest]
public sealed class MoveTests
{
    /// <summary>Each is before or after a request that the source or the target makes of its own node.</summary>
    static readonly (Type Request, bool IsOfSource, bool IsAfter)[] Steps =
    [
        (typeof(ConfirmClaim), true, true), // nothing is copied yet
        (typeof(HoldClaim), true, true), // the first copy is made
        (typeof(TransferClaims), true, false), // the target has the files in place
        (typeof(TransferClaims), true, true), // committed
        (typeof(ConfirmClaim), false, false),
        (typeof(ConfirmClaim), false, true), // the source may remove its copy
    ];

    [Theory, InlineData("source"), InlineData("target"), InlineData("client")]
    public async Task A_kill_at_any_step_leaves_one_whole_copy(string victim)
    {
        await using var cluster = await MoveCluster.StartAsync();
        var source = "a";
        foreach (var (index, step) in Steps.Index())
        {
            var (from, to, hits) = (source, source == "a" ? "b" : "a", 0);
            using var client = new CancellationTokenSource();
            cluster.Intercept = async (node, request, pass) =>
            {
                if (request.GetType() != step.Request || node != (step.IsOfSource ? from : to) || Interlocked.Increment(ref hits) > 1)
                    return await pass(request);
                var reply = step.IsAfter ? await pass(request) : null;
                if (victim == "client") await client.CancelAsync();
                else cluster.Kill(victim == "source" ? from : to);
                return reply is null ? await pass(request) : reply;
            };

            await Record.ExceptionAsync(() => cluster.MoveAsync(from, to, cancel: client.Token));
            cluster.Intercept = null;
            if (victim != "client") await cluster.RestartAsync(victim == "source" ? from : to);

            Assert.NotEqual(0, hits);
            source = await cluster.OwnerWhenSettledAsync();
            if (index >= 3) Assert.Equal(to, source);
            await cluster.WriteAsync(source);
        }
    }

    [Fact]
    public async Task A_group_that_was_half_committed_is_finished_and_can_move_back()
    {
        await using var cluster = await MoveCluster.StartAsync();
        cluster.Intercept = async (node, request, pass) =>
        {
            if (request is not TransferClaims transfer) return await pass(request);
            await pass(transfer with { Claims = [transfer.Claims[0]] });
            cluster.Kill(node);
            return await pass(request);
        };
        await Assert.ThrowsAsync<VolumeException>(() => cluster.MoveAsync("a", "b"));
        cluster.Intercept = null;

        await cluster.RestartAsync("a");

        Assert.Equal("b", await cluster.OwnerWhenSettledAsync());
        await cluster.WriteAsync("b");
        await cluster.MoveAsync("b", "a");
        Assert.Equal("a", await cluster.OwnerWhenSettledAsync());
    }

    [Fact]
    public async Task The_source_keeps_its_copy_while_the_target_has_lost_the_files()
    {
        await using var cluster = await MoveCluster.StartAsync();
        cluster.Intercept = (_, request, pass) =>
        {
            if (request is TransferClaims) cluster.Shell.Run("mv b/claims/default aside");
            return pass(request);
        };

        await cluster.MoveAsync("a", "b");

        foreach (var claim in MoveCluster.Claims) Assert.NotNull(cluster["a"].Store.FindFiles(await cluster.VolumeAsync("a", claim)));
        cluster.Shell.Run("mv aside b/claims/default");
        Assert.Equal("b", await cluster.OwnerWhenSettledAsync());
    }

    [Fact]
    public async Task A_move_waits_for_a_backup_and_rejects_a_second_move_and_later_writes()
    {
        await using var cluster = await MoveCluster.StartAsync();
        var (volume, waits) = (await cluster.VolumeAsync("a", "image"), new TaskCompletionSource());
        Task move;
        using (cluster["a"].Store.Open(volume))
        {
            move = cluster.MoveAsync("a", "b", phase => _ = phase == MoveProgress.Waiting && waits.TrySetResult());
            await await Task.WhenAny(waits.Task, move);
            await cluster.WriteAsync("a");
            Assert.Contains("already being moved", (await Assert.ThrowsAsync<VolumeException>(() => cluster.MoveAsync("a", "b"))).Message);
        }
        await move;

        Assert.Contains("being moved", Assert.Throws<VolumeException>(() => cluster["a"].Store.Open(volume)).Message);
        Assert.Equal("b", await cluster.OwnerWhenSettledAsync());
    }

    [Fact]
    public async Task Files_that_no_move_left_are_never_replaced()
    {
        await using var cluster = await MoveCluster.StartAsync("Retain");
        cluster.Shell.Run("mkdir -p b/claims/default/plain; echo retained >b/claims/default/plain/log");

        Assert.Contains("already has files", (await Assert.ThrowsAsync<VolumeException>(() => cluster.MoveAsync("a", "b"))).Message);

        Assert.Equal("retained\n", cluster.Shell.Run("cat b/claims/default/plain/log; rm -r b/claims/default/plain"));
        Assert.Equal("a", await cluster.OwnerWhenSettledAsync());
    }

    [Fact]
    public async Task A_source_whose_disk_is_restored_does_not_take_the_volume_back()
    {
        await using var cluster = await MoveCluster.StartAsync();
        cluster.Shell.Run("cp -a a snapshot");
        await cluster.MoveAsync("a", "b");
        await cluster.WriteAsync("b");

        cluster.Kill("a");
        await cluster.RestartAsync("a", "rm -r a; mv snapshot a");

        await Assert.ThrowsAsync<VolumeException>(() => cluster.MoveAsync("a", "b"));
        Assert.Contains("already has files", (await Assert.ThrowsAsync<VolumeException>(() => cluster.MoveAsync("b", "a"))).Message);
        cluster.Shell.Run("rm -r a/claims/default");
        Assert.Equal("b", await cluster.OwnerWhenSettledAsync());
    }
}
