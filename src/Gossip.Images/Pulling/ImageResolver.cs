using Gossip.Core.Images;
using Gossip.Core.Ports;
using Gossip.Core.Templates;
using Gossip.Core.View;
using Gossip.Images.Cache;
using Gossip.Images.Formats;
using Gossip.Images.Pushed;
using Gossip.Images.Registries;
using Gossip.Node.Streams;

namespace Gossip.Images.Pulling;

/// <summary>An image that a pod has the right to use.</summary>
/// <param name="Digest">Of an index or a manifest.</param>
/// <param name="Access">Why it has the right: see <see cref="RegistryLogins.Access"/>. Empty for a pushed image.</param>
sealed record ResolvedImage(ImageReference Reference, Digest Digest, string Access, RegistryLogins Logins)
{
    /// <summary>The tag leads to this digest, as far as this node knows. A pin may be older than the tag.</summary>
    public bool HasTag { get; init; }
}

/// <summary>
/// Decides which digest a container runs, and whether its pod may. A stored image is given to a pod only if it is public, or if the pod
/// has a credential that the registry has accepted for it (Kubernetes' KEP-2535).
/// </summary>
sealed class ImageResolver(ClusterLink cluster, ImageCache cache, RegistryClient client, PushedImages pushed, ImagePins pins)
{
    /// <param name="onPull">Called before the registry is asked.</param>
    /// <exception cref="ImageUnavailable">The name is invalid, or the image is absent and may not be pulled.</exception>
    /// <exception cref="RegistryException">The registry failed, or refused.</exception>
    public async Task<ResolvedImage> ResolveAsync(ImageRequest request, Action onPull, CancellationToken cancel)
    {
        var view = await cluster.LookAsync(cancel).ConfigureAwait(false);
        var image = ImageReference.Parse(request.Container.Image, view);
        if (image.IsPushed) CheckNamespace(image, request.Launch.Namespace, view);
        var logins = new RegistryLogins(client, image, request.Credentials);
        var policy = request.Container.PullPolicy;
        if (ImagePins.Find(view, request) is not { } pin)
        {
            var own = await ResolveUnpinnedAsync(image, logins, policy, onPull, cancel).ConfigureAwait(false);
            pin = await pins.ProposeAsync(request, new ImagePin(own.Digest.ToString(), own.Access), cancel).ConfigureAwait(false);
            if (pin.Digest == own.Digest.ToString()) return own;
        }
        var digest = Digest.Parse(pin.Digest);
        if (image.IsPushed) return new ResolvedImage(image, digest, "", logins);
        if (request.IsWake) return new ResolvedImage(image, digest, pin.Access, logins);
        var granted = (cache.Find(image.Registry, image.Repository, pin.Digest)?.Access ?? []).Append(pin.Access);
        if (policy != PullPolicy.Always && logins.FindAccess(granted) is { } access) return new(image, digest, access, logins);
        onPull();
        // Access is by repository. The name proves it even if the registry has dropped the pinned digest, which other nodes still have.
        var current = await logins.CallAsync(remote => remote.ResolveAsync(image.TagOrDigest, cancel)).ConfigureAwait(false);
        return new ResolvedImage(image, digest, logins.Access, logins) { HasTag = current == digest };
    }

    /// <summary>For a pod that does not exist yet.</summary>
    /// <inheritdoc cref="ResolveAsync(ImageRequest, Action, CancellationToken)" path="/exception"/>
    public async Task<ResolvedImage> ResolveAsync(ImageQuery query, CancellationToken cancel)
    {
        var view = await cluster.LookAsync(cancel).ConfigureAwait(false);
        var image = ImageReference.Parse(query.Image, view);
        if (image.IsPushed) CheckNamespace(image, query.Namespace, view);
        var logins = new RegistryLogins(client, image, query.Credentials);
        return await ResolveUnpinnedAsync(image, logins, query.Policy, () => { }, cancel).ConfigureAwait(false);
    }

    Task<ResolvedImage> ResolveUnpinnedAsync(
        ImageReference image, RegistryLogins logins, PullPolicy policy, Action onPull, CancellationToken cancel) =>
        image.IsPushed ? ResolvePushedAsync(image, logins, policy, cancel) : ResolveNameAsync(image, logins, policy, onPull, cancel);

    /// <summary>Otherwise whoever may create a pod could read the images that the registry's roles keep from them.</summary>
    void CheckNamespace(ImageReference image, string podNamespace, ClusterView view)
    {
        var owner = SeedImages.NamespaceOf(image.Repository) ?? ImageOwners.Of(image.Repository, view.ObjectIndex);
        if (owner is not null && owner != podNamespace)
            throw new ImageUnavailable(ImageUnavailable.PullFailed,
                $"the image {image.Repository} is only for pods in the namespace {owner}. "
                + $"To share it, push it as {image.Repository.Split('/')[^1]}");
    }

    async Task<ResolvedImage> ResolveNameAsync(
        ImageReference image, RegistryLogins logins, PullPolicy policy, Action onPull, CancellationToken cancel)
    {
        var cached = policy == PullPolicy.Always ? null : cache.Find(image.Registry, image.Repository, image.TagOrDigest);
        if (cached is not null && logins.FindAccess(cached.Access) is { } access) return new(image, cached.Digest, access, logins);
        if (policy == PullPolicy.Never)
            throw new ImageUnavailable(ImageUnavailable.NeverPulled,
                "the image is not on this node, or this pod has no credential that pulled it, and its pull policy is Never");
        onPull();
        var digest = await logins.CallAsync(remote => remote.ResolveAsync(image.TagOrDigest, cancel)).ConfigureAwait(false);
        return new ResolvedImage(image, image.Digest ?? digest, logins.Access, logins) { HasTag = true };
    }

    /// <summary>A pushed image counts as present on every node, so it needs no pull and its tag is always current.</summary>
    async Task<ResolvedImage> ResolvePushedAsync(ImageReference image, RegistryLogins logins, PullPolicy policy, CancellationToken cancel)
    {
        var digest = (await pushed.FindAsync(image.Repository, image.TagOrDigest, cancel).ConfigureAwait(false))?.Digest
            ?? (policy == PullPolicy.Always ? null : cache.Find(image.Registry, image.Repository, image.TagOrDigest)?.Digest)
            ?? throw new ImageUnavailable(ImageUnavailable.PullFailed, SeedImages.NamespaceOf(image.Repository) is not null
                ? "the files to copy into a volume are gone: delete its claim, if it has one, and apply the files again"
                : $"the cluster has no image {image.Repository}{(image.Digest is null ? ':' : '@')}{image.TagOrDigest}. "
                + "Push it with 'gossip image push IMAGE'; 'gossip image list' shows what there is");
        return new ResolvedImage(image, digest, "", logins) { HasTag = true };
    }
}
