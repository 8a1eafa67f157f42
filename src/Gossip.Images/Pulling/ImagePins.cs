using Gossip.Core.Images;
using Gossip.Core.Kinds;
using Gossip.Core.Ports;
using Gossip.Core.Requests;
using Gossip.Core.Templates;
using Gossip.Core.View;
using Gossip.Images.Formats;
using Gossip.Node.Streams;

namespace Gossip.Images.Pulling;

/// <summary>Reads, writes and removes <see cref="ImagePin"/>s.</summary>
sealed class ImagePins(ClusterLink cluster)
{
    /// <summary>Null if the pod is free to choose.</summary>
    public static ImagePin? Find(ClusterView view, ImageRequest request) =>
        Applies(view, request) && (request.IsWake || !ImagePin.IsAlone(view, request.Launch.Pod.Pod))
            ? ForThisMachine(ImagePin.Read(view.ObjectIndex.Find(ImagePin.NameOf(request.Launch.Pod.Pod, request.Container.Image))))
            : null;

    /// <returns>The pin that counts: this one, unless another pod was first.</returns>
    public async Task<ImagePin> ProposeAsync(ImageRequest request, ImagePin pin, CancellationToken cancel)
    {
        var view = await cluster.LookAsync(cancel).ConfigureAwait(false);
        if (!Applies(view, request)) return pin;
        var pod = request.Launch.Pod.Pod;
        var (name, fields) = (ImagePin.NameOf(pod, request.Container.Image), pin.ToFields(view.ObjectIndex.Find(pod.Workload)!));
        var stored = ImagePin.Read(view.ObjectIndex.Find(name));
        if (stored is not null && (stored.Digest == pin.Digest || !ImagePin.IsAlone(view, pod))) return ForThisMachine(stored) ?? pin;
        Request write = stored is null ? new CreateObject(name, ImageKinds.ApiVersion, fields) : new ReplaceObject(name, 0, fields);
        // A node that cannot write still starts the pod.
        return await cluster.Ask(write, cancel).ConfigureAwait(false) is Refused { Because: RefusedBecause.AlreadyExists }
            ? ForThisMachine(ImagePin.Read((await cluster.LookAsync(cancel).ConfigureAwait(false)).ObjectIndex.Find(name))) ?? pin
            : pin;
    }

    /// <summary>The digest cannot be pulled, and another attempt would not help.</summary>
    /// <returns>Whether the pod is still bound to it.</returns>
    public async Task<bool> GiveUpAsync(ImageRequest request, Digest digest, CancellationToken cancel)
    {
        var (view, pod) = (await cluster.LookAsync(cancel).ConfigureAwait(false), request.Launch.Pod.Pod);
        if (Find(view, request)?.Digest != digest.ToString()) return false;
        if (ImagePin.HasStarted(view, pod)) return true;
        await cluster.Ask(new DeleteObject(ImagePin.NameOf(pod, request.Container.Image), Grace: null), cancel).ConfigureAwait(false);
        return false;
    }

    /// <summary>Each pin is looked after by one node.</summary>
    public async Task RemoveUnusedAsync(ClusterView view, CancellationToken cancel)
    {
        foreach (var stored in view.ObjectIndex.OfKind(ImageKinds.Pin))
            if (!stored.Deleting && ImagePin.IsUnused(view, stored)
                && ImageNodes.Ranked(view.Nodes, stored.Name.Name).FirstOrDefault()?.Member.Id == view.Self)
                await cluster.Ask(new DeleteObject(stored.Name, Grace: null) { Only = stored.Uid }, cancel).ConfigureAwait(false);
    }

    static ImagePin? ForThisMachine(ImagePin? pin) => pin?.Platform is "" || pin?.Platform == $"{Platform.OfThisMachine}" ? pin : null;

    /// <summary>A pod that may not pull has to take the image that its node has. A debug container belongs to one pod.</summary>
    static bool Applies(ClusterView view, ImageRequest request) =>
        request.Container.PullPolicy != PullPolicy.Never && ImagePin.AppliesTo(view, request.Launch.Pod.Pod)
        && view.PodIndex.Find(request.Launch.Pod.Pod)?.Template.Find(request.Container.Name) is not null;
}
