using System.Collections.Immutable;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Templates;
using Gossip.Runtimes.Oci.Access;
using Gossip.Runtimes.Oci.Containers;
using Gossip.Runtimes.Oci.Files;
using Gossip.Runtimes.Oci.Shim;
using Gossip.Runtimes.Processes;
using Gossip.Runtimes.Processes.Containers;
using Gossip.Runtimes.Volumes;

namespace Gossip.Runtimes.Oci;

/// <summary>Containers that run images.</summary>
/// <param name="images">Null for a runtime that only stops the pods of an earlier run.</param>
sealed class ImageDriver(ProcessContext context, IImageSource? images) : IContainerDriver
{
    readonly ContainerShim shim =
        new(context.Root, why => context.Reports.Note(NoteLevel.Warning, "ShimNotUsable", RuntimeNames.Oci, why));

    public ImmutableArray<string> Classes => [RuntimeNames.Oci, RuntimeNames.Containers];
    public IImageSource? Images => images;

    /// <summary>As with Docker and containerd, any user may listen on port 80, and ping.</summary>
    public ImmutableArray<KeyValuePair<string, string>> NetworkSysctls =>
        [new("net.ipv4.ip_unprivileged_port_start", "0"), new("net.ipv4.ping_group_range", "0 2147483647")];

    public async Task<Func<Task>> PrepareAsync(ProcessPod pod, ContainerSpec spec, ContainerStart start, CancellationToken cancel)
    {
        if (images is null) throw new CreateError(CreateError.Failed, "this node has no image store");
        try
        {
            var request = new ImageRequest(pod.Launch, spec, start.Credentials, (reason, message) =>
                context.Reports.Report(new ContainerProgress(pod.Launch.Pod, spec.Name, start.Attempt, reason, message)));
            var image = await images.UnpackAsync(request with { IsWake = start.IsWake }, cancel).ConfigureAwait(false);
            await VolumeSeeder.SeedAsync(request, pod.Volumes, images, CopyAsync, cancel).ConfigureAwait(false);
            // Only runc holds a terminal. It also relays an input that ends: a named pipe, reopened as /dev/stdin, would then block.
            var shimPath = spec.Terminal || spec.StdinOnce ? null : await shim.FindAsync().ConfigureAwait(false);
            return () => new ImageContainer(context, pod, spec.Name).StartAsync(spec, start, image, shimPath);
        }
        catch (ImageUnavailable error)
        {
            throw new CreateError(error.Reason, error.Message);
        }

        async Task CopyAsync(ImageRequest seed, string directory)
        {
            var files = await images.UnpackAsync(seed, cancel).ConfigureAwait(false);
            using var layer = files.Layers is [var only] ? OpenFile.At(Path.Combine(files.LayerDirectory, only)) : null;
            using var source = layer?.Child(VolumeSeed.Root)
                ?? throw new VolumeError($"the image {seed.Container.Image} must have one layer, with /{VolumeSeed.Root}");
            using var target = OpenFile.At(directory);
            TreeCopy.CopyEntry(source, target, VolumeSeed.Root);
        }
    }

    public ImageProcess ImageOf(ProcessPod pod, string container)
    {
        var started = new ImageContainer(context, pod, container);
        var (imageId, stopSignal, _) = ImageBundle.Read(started.Folder);
        var template = pod.Launch.Template;
        var sharesPids = template.HostProcesses || template.SharesProcesses || template.Find(container)!.Target.Length > 0;
        return new ImageProcess(imageId, stopSignal, sharesPids, started.FindInit);
    }

    public Task<int> ExecAsync(
        ProcessPod pod, ContainerProcess running, ImmutableArray<string> command, PodConsole console, CancellationToken cancel)
    {
        var container = new ImageContainer(context, pod, running.Name);
        if (container.FindInit() is null) throw pod.NotRunning(running.Name);
        return ImageExec.RunAsync(container, context.Watcher, command, console, cancel);
    }

    public Stream Attach(ProcessPod pod, ContainerProcess running, PodConsole console, CancellationToken detached)
    {
        if (console.Sizes is not { } sizes || !pod.Launch.Template.Find(running.Name)!.Terminal) return console.Output;
        _ = ImageTerminal.FollowSizesAsync(new ImageContainer(context, pod, running.Name), sizes, detached);
        return ImageTerminal.WithCarriageReturns(console.Output);
    }

    public async Task CopyOutAsync(ProcessPod pod, string container, string path, Stream tar, CancellationToken cancel)
    {
        var running = new ImageContainer(context, pod, pod.Running(container).Name);
        try
        {
            using var root = running.OpenRoot();
            using var file = root.Find(Path.Combine(ImageBundle.Read(running.Folder).Directory, path), followsLast: false)
                ?? throw new PodAccessException($"'{path}' does not exist");
            var name = Path.GetFileName(path.TrimEnd('/')) is { Length: > 0 } last and not ".." ? last : ".";
            await ImageTar.WriteAsync(file, name, tar, cancel).ConfigureAwait(false);
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            throw new PodAccessException($"cannot copy '{path}': {error.Message}");
        }
    }
}
