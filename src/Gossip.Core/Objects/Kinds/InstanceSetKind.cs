using Gossip.Core.Primitives;

namespace Gossip.Core.Kinds;

/// <summary>The template that all instances of a name share. Its pods follow from the instances' own rows.</summary>
sealed class InstanceSetKind : ReplicatedKind
{
    public const string Kind = "InstanceSet.gossip.dev";

    public const string Namespace = "default", ApiVersion = "gossip.dev/v1", IdleField = "spec.idleSeconds";

    /// <summary>1 if the instances are not exclusive. Releases before 0.6 do not say.</summary>
    public const string StatelessField = "spec.stateless";

    /// <summary>The same for every template, so that a deployment does not replace all instances at once.</summary>
    public const ulong TemplateHash = 1;

    public override bool IsScaled => false;

    public static bool IsOf(in ObjectName name) => name.Kind == Kind;

    public static ObjectName NameOf(string set) => new(Kind, Namespace, set);

    /// <summary>The name under which a host announces that it has the set's code.</summary>
    public static string ImageOf(string set) => $"{set}.instances";

    /// <summary>An instance has no process or address, so it does not count toward a node's max pods.</summary>
    public override PodTemplate Complete(PodTemplate template, Func<string, ReadOnlyMemory<byte>> json) =>
        template with { Hash = TemplateHash, Requests = template.Requests with { Pods = 0 } };

    protected override List<SlotKey> KeysOf(Func<string, ReadOnlyMemory<byte>> json) => [];
}
