using Gossip.Runtimes.Oci;

namespace Gossip;

/// <summary>Lets a host app's node run containers without an engine.</summary>
public static class GossipOci
{
    /// <summary>
    /// Runs pods from images on runc and overlayfs, and adds the image store that they need. It serves the classes <c>oci</c> and
    /// <c>containers</c>, so also <c>AddContainer</c>. It needs Linux, root and runc; without them the node's log and its
    /// <c>OciRuntime</c> condition say why, and the node does without. Calling it again changes only the options.
    /// </summary>
    /// <exception cref="ArgumentException">An option has an invalid value.</exception>
    public static GossipOptions UseOciRuntime(this GossipOptions gossip, Action<ImageOptions>? configure = null)
    {
        gossip.UseImages(configure);
        if (!gossip.Runtimes.Contains(OciRuntime.OnThisMachine)) gossip.Runtimes.Add(OciRuntime.OnThisMachine);
        return gossip;
    }
}
