namespace Gossip.Core.Templates;

/// <summary>A port whose number the pod's node chooses.</summary>
readonly record struct FreePort(string Name, PortProtocol Protocol)
{
    /// <summary>With <see cref="MaxNameLength"/>, they take at most 163 of the 640 bytes of a pod's status.</summary>
    public const int MaxCount = 8;

    public const int MaxNameLength = NameGrammar.PortNameMost;

    /// <summary>Below the node ports, and below the ports that operating systems give to outgoing connections.</summary>
    public const ushort First = 20_000, Last = 29_999;

    /// <summary>The environment variable that holds the number.</summary>
    public static string VariableOf(string name) => $"PORT_{name.ToUpperInvariant().Replace('-', '_')}";
}

/// <summary>A <see cref="FreePort"/> with its number, which is the same in the pod and at its node's address.</summary>
readonly record struct ChosenPort(string Name, ushort Number, PortProtocol Protocol)
{
    public ContainerPort AsPublished() => new(Name, Number, HostPort: Number, Protocol);

    public override string ToString() => FormattableString.Invariant($"{Name}={Number}/{(Protocol == PortProtocol.Udp ? "UDP" : "TCP")}");
}
