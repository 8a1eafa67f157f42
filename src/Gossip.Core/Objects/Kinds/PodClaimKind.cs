using Gossip.Core.Primitives;

namespace Gossip.Core.Kinds;

/// <summary>The kind of the object that gives a warm pod its id.</summary>
static class PodClaimKind
{
    public const string Kind = "PodClaim.gossip.dev";

    public static bool IsOf(in ObjectName name) => name.Kind == Kind;
}
