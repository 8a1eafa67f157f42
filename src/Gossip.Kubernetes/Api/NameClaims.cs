using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Requests;
using Gossip.Kubernetes.Manifests;

namespace Gossip.Kubernetes.Api;

/// <summary>
/// Lets only one node create a merged object of a name. The creator first takes the name in a register, and gives it back when gossip has
/// told every node of the object. The object itself stays merged: it may be large, and is read without a majority.
/// </summary>
static class NameClaims
{
    public const string Unclaimed = "too few voters respond: an object with this name could also be created on another node";

    /// <summary>Many times what gossip takes.</summary>
    static readonly TimeSpan Held = TimeSpan.FromSeconds(30);

    /// <summary>Null when the name is the caller's; else Unavailable without a majority, or that another has it.</summary>
    public static async Task<Refused?> TakeAsync(ClusterAccess node, ObjectName name, CancellationToken ct)
    {
        var claim = ClaimOf(name);
        if ((await node.LookAsync(ct)).Find(claim) is { } left
            && node.Clock.GetUtcNow().ToUnixTimeMilliseconds() - left.CreatedAt.UnixMilliseconds > Held.TotalMilliseconds)
            await node.AskAsync(new DeleteObject(claim, null) { IfVersion = left.Count }, ct); // its node died with it
        var reply = await node.AskAsync(StrongObjects.Create(claim), ct);
        if (reply is ObjectStored { Object.Count: var version }) _ = ReleaseLaterAsync(node, claim, version);
        return reply as Refused;
    }

    /// <summary>The object was deleted: its name is free at once.</summary>
    public static Task ReleaseAsync(ClusterAccess node, ObjectName name, CancellationToken ct) =>
        node.AskAsync(new DeleteObject(ClaimOf(name), null), ct);

    static async Task ReleaseLaterAsync(ClusterAccess node, ObjectName claim, uint version)
    {
        await Task.Delay(Held, node.Clock);
        await node.AskAsync(new DeleteObject(claim, null) { IfVersion = version }, CancellationToken.None);
    }

    static ObjectName ClaimOf(ObjectName name) => new($"{name.Kind}NameClaim", name.Namespace, name.Name);
}
