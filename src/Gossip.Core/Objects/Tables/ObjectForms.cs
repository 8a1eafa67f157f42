using Gossip.Core.Membership;

namespace Gossip.Core.Tables;

/// <summary>Whether objects may be written in the forms of release 0.6, which an older node would show differently.</summary>
sealed class ObjectForms(IMemberList members)
{
    /// <summary>A member of an older release, also one that is down or was not met since this node's start. Null for none.</summary>
    Member? OlderNode => members.All.ToArray().Concat(members.Former?.All ?? [])
        .FirstOrDefault(node => node.State != MemberState.Left && !node.Supports(Protocol.ObjectForms));

    /// <summary>With the remedy. Null if they may.</summary>
    public string? WhyNotCurrent => OlderNode is { } older ? $"node {older.Name} runs a release before 0.6: upgrade that node"
        : members.Authority.State == AuthorityState.Unjoined ? "the others' releases are unknown: wait until this node has joined"
        : null;

    public bool AreCurrent => WhyNotCurrent is null;

    /// <summary>Gives a new object <see cref="ObjectBirth.InitialFields"/>, if it may have them.</summary>
    /// <param name="paths">Of the fields that it is created with.</param>
    public ObjectBirth Complete(ObjectBirth birth, IEnumerable<string> paths) =>
        AreCurrent ? birth with { InitialFields = (uint)paths.Count(path => Generations.IsDesiredState(birth.Name, path)) } : birth;
}
