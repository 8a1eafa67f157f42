using Gossip.Core.Ports;
using Gossip.Images;
using Gossip.Node.Streams;

namespace Gossip;

/// <summary>Gives a host app's node an image store.</summary>
public static class GossipImages
{
    /// <summary>
    /// Keeps images in the node's data directory. The node then shares layers with other nodes, keeps copies of pushed images, and can
    /// run them on Docker or Podman. Each call changes the same options.
    /// </summary>
    /// <exception cref="ArgumentException">An option has an invalid value.</exception>
    public static GossipOptions UseImages(this GossipOptions gossip, Action<ImageOptions>? configure = null)
    {
        ArgumentNullException.ThrowIfNull(gossip);
        var options = ((Settings)(gossip.Images ??= new Settings(new ImageOptions()))).Options;
        configure?.Invoke(options);
        options.Check();
        return gossip;
    }

    sealed record Settings(ImageOptions Options) : IImageSettings
    {
        public IImageService Create(RuntimeFacts facts, ClusterLink cluster) => new ImageService(Options, facts, cluster);
    }
}
