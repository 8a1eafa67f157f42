namespace Gossip;

/// <summary>What stands between process pods, and between them and their machine.</summary>
public enum ProcessIsolation : byte
{
    /// <summary>
    /// <see cref="Namespaces"/> if the node is root and runc is installed, else <see cref="None"/>. If isolation then fails, the node
    /// runs no process pods.
    /// </summary>
    Auto,
    /// <summary>Nothing: they are plain processes of the node's user.</summary>
    None,
    /// <summary>Linux namespaces and control groups; needs root.</summary>
    Namespaces,
}
