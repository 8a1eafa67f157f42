using Gossip.Core.Primitives;

namespace Gossip.Core.Network;

/// <summary>
/// Who has what of a scarce range. A claim is a field of the claimant's own row, so two partitions may each give one thing to another
/// claimant: then the claimant that is older by (birth, name) keeps it, on every node alike, and the other one takes something else.
/// </summary>
/// <typeparam name="T">What is claimed: an address, a port, a range.</typeparam>
sealed class ClaimBook<T> where T : IComparable<T>
{
    readonly SortedDictionary<T, SortedSet<Claimant>> byThing = [];
    readonly SortedDictionary<ObjectName, (Claimant Who, T[] Things)> byName = [];

    readonly record struct Claimant(Stamp Born, ObjectName Name) : IComparable<Claimant>
    {
        public int CompareTo(Claimant other) => Born != other.Born ? Born.CompareTo(other.Born) : Name.CompareTo(other.Name);
    }

    /// <summary>Takes what a claimant claims by now, all of it; nothing when it is gone.</summary>
    /// <param name="moved">Gets others that claim what it claims or claimed: who keeps it may be another now.</param>
    public void Put(ObjectName name, Stamp born, T[] things, ISet<ObjectName> moved)
    {
        if (byName.Remove(name, out var before))
            foreach (var thing in before.Things)
            {
                var claimants = byThing[thing];
                claimants.Remove(before.Who);
                if (claimants.Count == 0) byThing.Remove(thing);
                else foreach (var other in claimants) moved.Add(other.Name);
            }
        if (things.Length == 0) return;
        var who = new Claimant(born, name);
        byName.Add(name, (who, things));
        foreach (var thing in things)
        {
            if (!byThing.TryGetValue(thing, out var claimants)) byThing.Add(thing, claimants = []);
            foreach (var other in claimants) moved.Add(other.Name);
            claimants.Add(who);
        }
    }

    /// <summary>Who keeps it; null when nobody claims it.</summary>
    public ObjectName? HolderOf(T thing) => byThing.TryGetValue(thing, out var claimants) ? claimants.Min.Name : null;

    /// <summary>Nobody else keeps it.</summary>
    public bool IsFreeFor(T thing, ObjectName name) => HolderOf(thing) is not { } holder || holder == name;
}
