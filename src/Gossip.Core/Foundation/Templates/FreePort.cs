namespace Gossip.Core.Templates;

/// <summary>A port whose number the pod's node chooses.</summary>
readonly record struct FreePort(string Name, PortProtocol Protocol)
{
    /// <summary>With <see cref="MaxNameLength"/>, they take at most 161 of the 640 bytes of a pod's status.</summary>
    public const int MaxCount = 8;

    /// <summary>As for any port's name in Kubernetes.</summary>
    public const int MaxNameLength = 15;
}

/// <summary>A <see cref="FreePort"/> with its number, which is the same in the pod and at its node's address.</summary>
readonly record struct ChosenPort(string Name, ushort Number, PortProtocol Protocol);
