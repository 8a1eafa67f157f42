using System.Net;
using Gossip.Core.Network;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Templates;
using Gossip.Core.View;
using Gossip.Images.Formats;
using Gossip.Images.Registries;

namespace Gossip.Images.Pulling;

/// <summary>An image name with nothing left implied: <c>redis</c> is <c>docker.io/library/redis:latest</c>.</summary>
/// <param name="Tag">Empty if the name has a digest, which then counts alone.</param>
sealed record ImageReference(string Registry, string Repository, string Tag, Digest? Digest)
{
    public bool IsPushed => Registry == ImageName.ClusterRegistry;
    public string TagOrDigest => Digest?.ToString() ?? Tag;
    public ImageName Name => new(Registry, Repository, Tag, Digest?.ToString() ?? "");

    /// <exception cref="ImageUnavailable">It is not a valid name.</exception>
    public static ImageReference Parse(string image, ClusterView view)
    {
        if (!ImageName.TryRead(image, out var name))
            throw new ImageUnavailable(ImageUnavailable.InvalidName, $"'{image}' is not a valid image name");
        var digest = Formats.Digest.TryParse(name.Digest);
        if (digest is null && name.Digest.Length > 0)
            throw new ImageUnavailable(ImageUnavailable.InvalidName, $"'{image}' has a digest that is neither sha256 nor sha512");
        name = IsCluster(name, view) ? name with { Registry = ImageName.ClusterRegistry } : RegistryClient.Canonical(name);
        return new ImageReference(name.Registry, name.Repository,
            digest is not null ? "" : name.Tag.Length > 0 ? name.Tag : "latest", digest);
    }

    /// <summary>People name an image as they pushed it, so the address of any node's API stands for the cluster's registry too.</summary>
    public static bool IsCluster(ImageName name, ClusterView view)
    {
        if (name.Registry.Equals(ImageName.ClusterRegistry, StringComparison.OrdinalIgnoreCase)) return true;
        if (!Uri.TryCreate($"https://{name.Registry}", UriKind.Absolute, out var named)) return false;
        var isFloating = Ipv4.TryParse(named.Host) is { } host && host == FloatingPool.FirstOf(view);
        return view.Nodes.Any(node => Uri.TryCreate(node.Member.Card.ApiUrl, UriKind.Absolute, out var api) && api.Port == named.Port
            && (isFloating || named.Host == api.Host || (IsLocalhost(named) && (IsLocalhost(api) || node.Member.Id == view.Self))));

        static bool IsLocalhost(Uri url) => url.Host == "localhost"
            || (IPAddress.TryParse(url.Host, out var ip) && (ip.Equals(IPAddress.Loopback) || ip.Equals(IPAddress.IPv6Loopback)));
    }
}
