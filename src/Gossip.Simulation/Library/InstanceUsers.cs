using System.Text;
using Gossip.Core.Instances;
using Gossip.Core.Kinds;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Replication;
using Gossip.Core.Requests;
using Gossip.Core.Tables.Instances;
using Gossip.Simulation.Machines;

namespace Gossip.Simulation.Library;

/// <summary>Every host calls a few instances, at gaps around their idle timeout. Some requests outlast it.</summary>
/// <remarks>
/// Invariants: IN1, every request is served, at the latest after the faults; IN2, no instance falls asleep during a request, unless a
/// fault has cut its caller off; IN3, when the calls end, all instances fall asleep and their pods leave no rows.
/// </remarks>
internal sealed class InstanceUsers(World world) : IHostApp
{
    sealed record Call(SimNode Node, int Life, string Key, bool IsCalm)
    {
        public InstanceId Id { get; } = InstanceId.Of(Set, Key);
    }

    const string Set = "camera";
    const int Keys = 3, IdleSeconds = 2;

    static readonly TimeSpan Poll = TimeSpan.FromMilliseconds(50), SettlesWithin = TimeSpan.FromMinutes(2);

    static readonly CreateObject Declaration = new(InstanceSetKind.NameOf(Set), InstanceSetKind.ApiVersion,
    [
        new ObjectField(InstanceSetKind.IdleField, Encoding.UTF8.GetBytes($"{IdleSeconds}")),
        new ObjectField(Fields.Template, """
            {"metadata":{"annotations":{"gossip.dev/handover":"stop-first"}},
             "spec":{"runtimeClassName":"process","containers":[{"name":"camera","image":"camera","command":["server"]}]}}
            """u8.ToArray()),
    ]);

    readonly RandomStream random = world.RandomStream.For("instance users");
    readonly List<Call> open = [];
    bool isOver;

    /// <summary>No caller is cut off. Hosts may still come and go.</summary>
    public bool IsCalm { get; set; }

    public void OnStarted(SimNode node) =>
        HostAppScenario.After(node, TimeSpan.FromSeconds(4 * IdleSeconds * random.Unit()), () =>
        {
            if (isOver) return;
            var call = new Call(node, node.Life, $"door/{random.Below(Keys)}", IsCalm);
            open.Add(call);
            node.Ask(new BeginInstanceUse(call.Id), reply => OnFound(call, (InstanceFound)reply));
        });

    public void OnEvent(SimNode node, HostEvent hostEvent) { }

    public void CheckAtRest()
    {
        world.IsHealed = false; // Pods keep coming and going, which the other checkers must expect.
        world.Network.Heal();
        world.RunFor(TimeSpan.FromSeconds(20));
        IsCalm = true;
        world.RunFor(TimeSpan.FromSeconds(60));
        isOver = true;
        Expect("IN1", () => open.Find(call => call.Node.IsUp && call.Node.Life == call.Life) is { } waiting
            ? $"{waiting.Node.Config.Card.Name} still waits for {waiting.Key}"
            : null);
        Expect("IN3", () => world.Nodes.Where(node => node.IsUp).Select(WhatIsLeftOn).FirstOrDefault(left => left is not null));
    }

    void OnFound(Call call, InstanceFound found)
    {
        var node = call.Node;
        if (found.IsCallable)
        {
            world.Sometimes.Count("an instance serves a request");
            var duration = random.Chance(0.1) ? 3 * IdleSeconds * random.Unit() : 0.3;
            HostAppScenario.After(node, TimeSpan.FromSeconds(duration), () => End(call, found.Status!.Instance));
            return;
        }
        if (found.Status?.Phase == InstancePhase.Asleep) world.Sometimes.Count("a request wakes an instance");
        HostAppScenario.After(node, Poll, () =>
        {
            Request next = !node.Machine!.HasSynced ? new FindInstance(call.Id)
                : node.Machine.Slots.Instances.FindSet(Set) is null ? Declaration
                : found.Status is null ? new StartInstance(call.Id, call.Key, "1"u8.ToArray())
                : new FindInstance(call.Id);
            node.Ask(next, reply =>
            {
                if (reply is InstanceFound now) OnFound(call, now);
                else HostAppScenario.After(node, Poll, () => Find(call));
            });
        });
    }

    void Find(Call call) => call.Node.Ask(new FindInstance(call.Id), reply => OnFound(call, (InstanceFound)reply));

    void End(Call call, Instance served) => call.Node.Ask(new EndInstanceUse(call.Id), reply =>
    {
        open.Remove(call);
        if (((InstanceFound)reply).Status?.Instance is { } now && now.FirstSlot == served.FirstSlot
            && (now.IsIdle || now.Slot != served.Slot))
        {
            if (call.IsCalm) world.Violate("IN2", call.Node, $"{call.Key} fell asleep during its request");
            else world.Sometimes.Count("a fault lets an instance sleep during a request");
        }
        OnStarted(call.Node);
    });

    static string? WhatIsLeftOn(SimNode node)
    {
        var slots = node.Machine!.Slots;
        var name = node.Config.Card.Name;
        if (slots.Instances.Of(Set).FirstOrDefault(one => !one.IsIdle) is { } awake) return $"{awake.Key} is awake for {name}";
        if (node.Runtime.Pods.Keys.Any(run => run.Pod.Template == InstanceSetKind.TemplateHash)) return $"{name} runs an instance";
        return slots.Instances.FindSet(Set) is { } set && slots.Garbage.PodsOf(set.Uid, null).Any()
            ? $"{name} has rows of ended pods"
            : null;
    }

    void Expect(string invariant, Func<string?> violation)
    {
        if (!world.RunUntil(() => violation() is null, SettlesWithin, 10 * Poll) && world.Violations.Count == 0)
            world.Violate(invariant, null, $"{SettlesWithin.TotalMinutes:0} minutes after the last call, {violation()}");
    }
}
