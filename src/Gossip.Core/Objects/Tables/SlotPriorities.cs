using Gossip.Core.Templates;

namespace Gossip.Core.Tables;

/// <summary>What the PriorityClasses in the tables mean for a pod.</summary>
static class SlotPriorities
{
    /// <summary>
    /// By its class as the tables have it now, for its next admission; one that stands keeps the priority of its birth. 0 while
    /// <see cref="LacksClass"/>.
    /// </summary>
    public static int PriorityOf(this SlotTable slots, Slot slot) => slots.Priorities.Of(slot)?.Value ?? 0;

    /// <summary>Whether it may have pods of lower priority evicted when it fits nowhere.</summary>
    public static bool MayPreempt(this SlotTable slots, Slot slot) =>
        slot.Template.MayPreempt ?? slots.Priorities.Of(slot) is { MayPreempt: true };

    /// <summary>It names a PriorityClass that is not there: nobody may run it before that is, for its priority would be a guess.</summary>
    public static bool LacksClass(this SlotTable slots, Slot slot) => slots.Priorities.Of(slot) is null;

    /// <summary>The class that pods without one get by some object's word, other than the one named; null when there is none.</summary>
    public static PriorityClass? DefaultClassBesides(this SlotTable slots, string name) => slots.Priorities.DefaultBesides(name);
}
