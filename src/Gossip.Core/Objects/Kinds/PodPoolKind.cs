using Gossip.Core.Primitives;

namespace Gossip.Core.Kinds;

/// <summary>The kind of the object that declares a warm pool.</summary>
static class PodPoolKind
{
    public const string Kind = "PodPool.gossip.dev";

    public static bool IsOf(in ObjectName name) => name.Kind == Kind;
}
