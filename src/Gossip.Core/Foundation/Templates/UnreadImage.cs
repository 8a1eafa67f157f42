namespace Gossip.Core.Templates;

/// <summary>
/// A Compose service gets a claim for each <c>VOLUME</c> of its image. If the image could not be read, only the runtime learns of them.
/// It then does not start the container, whose data would end with the pod.
/// </summary>
static class UnreadImage
{
    /// <summary>An annotation of the workload, which the node passes on to the runtime.</summary>
    public const string Key = "gossip.dev/unread-image";

    /// <summary>An image that declares one of these keeps nothing there that is worth tying it to a node.</summary>
    public static bool IsScratch(string path) =>
        path.Split('/') is ["", "tmp" or "run", ..] or ["", "var", "run" or "tmp" or "cache", ..];

    /// <param name="path">A <c>VOLUME</c> that none of the container's mounts covers.</param>
    public static bool NeedsClaim(PodTemplate pod, ContainerSpec container, string path) =>
        pod.Annotations[Key] == "true" && container.Role != ContainerRole.Ephemeral && !IsScratch(path);
}
