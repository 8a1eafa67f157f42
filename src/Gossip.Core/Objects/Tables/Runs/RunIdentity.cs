using Gossip.Core.Primitives;
using Gossip.Core.Wire;

namespace Gossip.Core.Tables;

/// <summary>What a run's name and uid are made from. <see cref="RunTags"/> chooses the tag.</summary>
/// <param name="Tag">Zero for a run that has the name of its slot.</param>
readonly record struct RunIdentity(PodRun Run, uint Tag)
{
    /// <summary>With its hyphen.</summary>
    public const int SuffixLength = 6;

    /// <summary>No vowels, so no words. The first character is a letter, so a suffix is never taken for an ordinal.</summary>
    const string Letters = "bcdfghjklmnpqrstvwxz", Characters = Letters + "2456789";

    /// <summary>What tells a slot's name from its siblings': a hash of 8 digits, an ordinal of up to 10, and two hyphens.</summary>
    const int TailLength = 20;

    /// <summary>The tag is above the epoch, so that an owner reference still yields both.</summary>
    public string Uid => StableHash.GuidText(Run.Pod.Hash(), (ulong)Tag << 32 | Run.Epoch.Value);

    /// <summary>Zero also for a text that is no uid.</summary>
    public static uint TagOf(string uid) => (uint)((Primitives.Uid.TryParseBits(uid)?.Birth.Seq ?? 0) >> 32);

    /// <summary>Whether two uids are of runs of one slot, whose hash is their first half.</summary>
    public static bool AreOfOneSlot(string one, string other) =>
        Primitives.Uid.TryParseBits(one) is { } first && first.Birth.Writer == Primitives.Uid.TryParseBits(other)?.Birth.Writer;

    public string NameIn(string slotName)
    {
        if (Tag == 0) return slotName;
        var hash = StableHash.Mix(Run.Pod.Hash(), (ulong)Tag << 32 | Run.Epoch.Value);
        Span<char> suffix = stackalloc char[SuffixLength];
        suffix[0] = '-';
        for (var i = 1; i < SuffixLength; i++)
        {
            var alphabet = i == 1 ? Letters : Characters;
            suffix[i] = alphabet[(int)(hash % (ulong)alphabet.Length)];
            hash /= (ulong)alphabet.Length;
        }
        return string.Concat(Shorten(slotName), suffix);
    }

    /// <summary>The name must fit a host name. A dot could end up beside a hyphen, which DNS does not allow.</summary>
    static string Shorten(string slotName)
    {
        const int Max = Limits.Label - SuffixLength;
        return slotName.Length <= Max ? slotName : (slotName[..(Max - TailLength)] + slotName[^TailLength..]).Replace('.', '-');
    }
}
