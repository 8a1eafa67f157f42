namespace Gossip.Core.Membership;

/// <summary>Sorts the members that are not live into those whose process has ended, and the silent ones, which may still run.</summary>
static class MissingMembers
{
    /// <summary>The members that are dead without having announced it, also those from before this node's restart.</summary>
    public static IReadOnlyList<Member> Missing(this IMemberList members)
    {
        if (members.All.Length == members.Live.Length && members.Former is not { IsEmpty: false }) return [];
        List<Member> missing = [];
        foreach (var member in members.All)
            if (member is { State: MemberState.Dead, HasStopped: false }) missing.Add(member);
        foreach (var member in members.Former?.All ?? [])
            if (!members.Former!.HasStopped(member.Id) && !members.IsDeleted(member.Id)) missing.Add(member);
        return missing;
    }

    /// <summary>Whether a missing member is known not to be just cut off.</summary>
    public static bool HasExited(this IMemberList members, Member member) => members.Exits?.HasExited(member) == true;
}
