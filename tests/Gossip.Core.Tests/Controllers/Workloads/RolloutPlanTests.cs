using System.Text;
using FsCheck;
using FsCheck.Xunit;
using Gossip.Core.Primitives;
using Gossip.Core.Tables.Rollouts;
using Gossip.Core.Workloads;

namespace Gossip.Core.Tests.Workloads;

/// <summary>W1 and W2 of the pure plan: whatever pods do meanwhile, a step takes no more than it may, and the steps end.</summary>
public class RolloutPlanTests
{
    const ulong Old = 1, New = 2;

    static RolloutRules Rules(string strategy) =>
        RolloutRules.Read(path => path == "spec.strategy" ? Encoding.UTF8.GetBytes(strategy) : default);

    static RolloutRules Rolling(int surge, int unavailable) =>
        Rules($$$"""{"type":"RollingUpdate","rollingUpdate":{"maxSurge":{{{surge}}},"maxUnavailable":{{{unavailable}}}}}""");

    static SlotKey[] Keys(int count) => [.. Enumerable.Range(0, count).Select(key => (SlotKey)key)];

    static List<RolledPod> Pods(IEnumerable<RolloutStep> steps, IReadOnlyCollection<RolledPod> before, Func<bool> starts) =>
        [.. from step in steps
            from key in step.Keys
            let was = before.FirstOrDefault(pod => pod.Key == key && pod.Template == step.Template)
            select new RolledPod(key, step.Template, was.IsAvailable || starts())];

    [Property]
    public bool A_step_never_takes_more_than_may_be_missing_nor_adds_more_than_there_is_room_for(
        PositiveInt size, NonNegativeInt surge, NonNegativeInt unavailable, int seed)
    {
        var random = new System.Random(seed);
        var wanted = size.Get % 12 + 1;
        var rules = Rolling(surge.Get % 5, unavailable.Get % 5);
        var (most, least) = rules.BoundsOf(wanted);
        List<RolledPod> pods = [.. Keys(wanted).Select(key => new RolledPod(key, Old, random.Next(8) > 0))];
        for (var steps = 0; steps < 200; steps++)
        {
            var before = pods.Count(pod => pod.IsAvailable);
            var count = pods.Count;
            pods = Pods(RolloutPlan.Next(rules, New, Keys(wanted), pods, oldRuns: false), pods, () => false);
            var after = pods.Count(pod => pod.IsAvailable);
            if (after < before && after < least || pods.Count > Math.Max(most, count)) return false;
            if (pods.Count == wanted && pods.TrueForAll(pod => pod is { Template: New, IsAvailable: true })) return true;
            // New pods become available sooner or later, and now and then one of any kind stops being so for a while.
            pods = [.. pods.Select(pod => pod with { IsAvailable = pod.IsAvailable ? random.Next(30) > 0 : random.Next(2) > 0 })];
        }
        return false;
    }

    [Fact]
    public void What_never_gets_ready_takes_nothing_away()
    {
        List<RolledPod> pods = [.. Keys(4).Select(key => new RolledPod(key, Old, true))];
        for (var i = 0; i < 5; i++) pods = Pods(RolloutPlan.Next(Rolling(1, 0), New, Keys(4), pods, false), pods, () => false);
        Assert.Equal(4, pods.Count(pod => pod.Template == Old));
        Assert.Equal(1, pods.Count(pod => pod.Template == New));
    }

    [Fact]
    public void A_later_template_takes_the_place_of_one_that_never_got_ready_and_not_of_those_that_work()
    {
        List<RolledPod> pods = [.. Keys(4).Select(key => new RolledPod(key, Old, true)), new RolledPod(0, New, false)];
        pods = Pods(RolloutPlan.Next(Rolling(1, 0), 3, Keys(4), pods, false), pods, () => false);
        Assert.Equal([4, 0, 1], new ulong[] { Old, New, 3 }.Select(template => pods.Count(pod => pod.Template == template)));
    }

    [Fact]
    public void Going_back_keeps_the_pods_that_are_as_wished()
    {
        List<RolledPod> pods = [new(0, New, false), new(1, Old, true), new(2, Old, true), new(3, Old, true)];
        var steps = RolloutPlan.Next(Rolling(0, 1), Old, Keys(4), pods, false);
        Assert.Equal(Keys(4), Assert.Single(steps).Keys);
    }

    [Fact]
    public void Recreate_begins_when_nothing_of_the_old_pods_is_left()
    {
        var rules = Rules("""{"type":"Recreate"}""");
        List<RolledPod> pods = [.. Keys(3).Select(key => new RolledPod(key, Old, true))];
        Assert.Empty(Assert.Single(RolloutPlan.Next(rules, New, Keys(3), pods, false)).Keys);
        Assert.Empty(Assert.Single(RolloutPlan.Next(rules, New, Keys(3), [], true)).Keys);
        Assert.Equal(Keys(3), Assert.Single(RolloutPlan.Next(rules, New, Keys(3), [], false)).Keys);
    }

    [Fact]
    public void Where_pods_have_places_they_change_from_the_highest_down_to_the_partition_and_one_at_a_time()
    {
        static string Next(string strategy, params RolledPod[] pods)
        {
            var rules = RolloutRules.Read(
                path => path == "spec.updateStrategy" ? Encoding.UTF8.GetBytes(strategy) : default, hasPlaces: true);
            return string.Join(' ', RolloutPlan.Replace(rules, New, Keys(3), pods).First(step => step.Template == New).Keys);
        }

        RolledPod[] pods = [new(0, Old, true), new(1, Old, true), new(2, Old, true)];
        Assert.Equal("2", Next("{}", pods));
        Assert.Equal("2", Next("{}", pods[0], pods[1], new(2, New, false)));
        Assert.Equal("0 2", Next("{}", new(0, Old, false), pods[1], new(2, New, false))); // what does not work is no loss
        Assert.Equal("1 2", Next("""{"rollingUpdate":{"partition":1}}""", pods[0], pods[1], new(2, New, true)));
        Assert.Equal("2", Next("""{"rollingUpdate":{"partition":2}}""", pods[0], pods[1], new(2, New, true)));
        Assert.Equal("1", Next("""{"type":"OnDelete"}""", pods[0], pods[1] with { IsVacant = true }, pods[2]));
    }

    [Fact]
    public void While_it_is_held_only_the_number_follows_the_scale()
    {
        List<RolledPod> pods = [new(0, New, true), new(1, New, true), new(2, Old, true), new(3, Old, false)];
        var rules = RolloutRules.Read(_ => default); // 25 % each
        Assert.Equal((4, 2), Count(RolloutPlan.Hold(rules, New, Keys(6), pods)));
        Assert.Equal((2, 1), Count(RolloutPlan.Hold(rules, New, Keys(2), pods)));
        Assert.Equal((0, 0), Count(RolloutPlan.Hold(rules, New, Keys(0), pods[2..])));
        Assert.Equal((1, 1), Count(RolloutPlan.Hold(rules, New, Keys(1), [new(0, New, false), new(0, Old, true)]))); // a surge

        static (int, int) Count(IEnumerable<RolloutStep> steps) => (Of(New, steps), Of(Old, steps));

        static int Of(ulong template, IEnumerable<RolloutStep> steps) =>
            steps.Where(step => step.Template == template).Sum(step => step.Keys.Length);
    }

    [Property]
    public bool A_rollout_is_read_as_it_was_written(ulong target, uint[] some, uint[] others)
    {
        static RolloutStep Step(ulong template, uint[] keys) =>
            new(
                template,
                [.. keys.Select(key => new SlotKey(key * 0x1_0000_0001UL)).Append(new SlotKey(7)).Distinct().OrderBy(key => key)]);
        var rollout = new Rollout(target, 1, 2, "why", [Step(target, some), Step(3, others), new RolloutStep(4, [])]);
        var cell = new Core.Replication.Cell("rollout", default, 1, default, rollout.ToBytes());
        return rollout.Equals(Rollout.Read(cell));
    }

    /// <summary>So they all look to a keeper that has just begun to count their minReadySeconds.</summary>
    [Fact]
    public void Pods_with_places_that_are_ready_and_unproven_stay()
    {
        SlotKey[] places = [new(0), new(1), new(2)];
        var steps = RolloutPlan.Replace(
            RolloutRules.Read(_ => default, hasPlaces: true), 2, places,
            [.. places.Select(key => new RolledPod(key, 1, false, IsUnproven: true))]);
        Assert.Equal(places, steps.Single(step => step.Template == 1).Keys);
    }
}
