using System.Formats.Tar;
using Docker.DotNet.Models;
using Gossip.Core.Ports;
using Gossip.Runtimes.Volumes;
using ContainerSpec = Gossip.Core.Templates.ContainerSpec;

namespace Gossip.Runtimes.Docker;

/// <summary>
/// Gives an empty volume the files, owner and mode that the image has at its mount path, as Docker does for its own volumes. The engine
/// copies them through a container that never runs, so the image needs no tools and the node no root.
/// </summary>
static class VolumeFiller
{
    const string Staging = "/.gossip-volume";
    const uint DirectoryBit = 1u << 31; // of Go's os.FileMode

    /// <summary>
    /// Runs before the container's own recipe is made, because making that creates the parts of volumes that it mounts. The engine gets
    /// only the layer: from an image of its own, Podman would export the files without their owners.
    /// </summary>
    /// <param name="name">The name that the container will have.</param>
    /// <param name="image">The engine's name for the container's image.</param>
    /// <exception cref="NotStarted">The files cannot be had.</exception>
    public static Task SeedAsync(
        Engine engine, IImageSource? source, DockerPod pod, ImageRequest request, string name, string image, CancellationToken cancel) =>
        VolumeSeeder.SeedAsync(request, pod.Volumes, source, async (seed, directory) =>
        {
            try
            {
                var files = (source is null ? null : await source.FindPushedAsync(seed, cancel).ConfigureAwait(false))
                    ?? throw new NotStarted(NotStarted.PullFailed, $"{seed.Container.Image} is not in this node's image store");
                await WithHelperAsync(engine, HelperOf($"{name}_seed", image, directory, Staging), id => files.Load(async archive =>
                {
                    await using var reader = new TarReader(archive, leaveOpen: true);
                    // The archive's index and the image's configuration come first.
                    for (var index = 0; await reader.GetNextEntryAsync(false, cancel).ConfigureAwait(false) is { } entry; index++)
                        if (index == 2) await ExtractAsync(engine, id, Staging, entry.DataStream!, cancel).ConfigureAwait(false);
                }, cancel), cancel).ConfigureAwait(false);
            }
            catch (ImageUnavailable absent)
            {
                throw new NotStarted(absent.Reason, absent.Message);
            }
        }, cancel);

    /// <summary>Also adds the mounts of <see cref="EngineVolumes"/>.</summary>
    /// <param name="recipe">Of the container that is about to be created.</param>
    public static async Task FillAsync(
        Engine engine, DockerPod pod, ContainerSpec container, ImageInspectResponse image, CreateContainerParameters recipe,
        CancellationToken cancel)
    {
        foreach (var mount in container.Mounts.Where(pod.Volumes.IsFilledFromImage))
        {
            var gate = VolumeSeeder.LockOf(pod.Launch.Template, mount.Volume);
            await gate.WaitAsync(cancel).ConfigureAwait(false);
            try
            {
                await FillOneAsync(mount.Volume, pod.Volumes.Source(mount), mount.Path.TrimEnd('/')).ConfigureAwait(false);
            }
            finally
            {
                gate.Release();
            }
        }
        foreach (var (path, source, isOwn, isReadOnly) in EngineVolumes.Of(pod, container, image))
        {
            if (isOwn) await FillOneAsync(Path.GetFileName(source), source, path).ConfigureAwait(false);
            // Only the string form can ask for an SELinux label, and it cannot hold a colon.
            if (isOwn && pod.IsLabelled == true && !(source + path).Contains(':')) recipe.HostConfig!.Binds!.Add($"{source}:{path}:rw,z");
            else recipe.HostConfig!.Mounts!.Add(new Mount { Type = "bind", Source = source, Target = path, ReadOnly = isReadOnly });
        }

        async Task FillOneAsync(string name, string source, string path)
        {
            if (!IsEmpty(source)) return;
            var helper = HelperOf($"{recipe.Name}_fill_{name}", recipe.Image, source, MountPathOf(path));
            helper.User = recipe.User; // Podman exports every file as this user's
            try
            {
                var scratch = pod.Folder.ContainerPath(container.Name);
                await WithHelperAsync(engine, helper, async id =>
                {
                    if (image.Config?.Volumes is { Count: > 0 }) await FillOwnVolumesAsync(engine, id, cancel).ConfigureAwait(false);
                    await CopyAsync(engine, id, path, scratch, cancel).ConfigureAwait(false);
                }, cancel).ConfigureAwait(false);
            }
            catch (EngineFault absent) when (absent.IsNotFound)
            {
                // The image has nothing at that path.
            }
        }
    }

    static CreateContainerParameters HelperOf(string name, string image, string source, string target) => new()
    {
        Name = name,
        Image = image,
        Entrypoint = ["/dev/null/never-runs"], // no image can provide this
        HostConfig = new HostConfig { NetworkMode = "none", Mounts = [new Mount { Type = "bind", Source = source, Target = target }] },
    };

    static async Task WithHelperAsync(Engine engine, CreateContainerParameters helper, Func<string, Task> use, CancellationToken cancel)
    {
        var id = await engine.CreateAsync(helper, _ => { }, cancel).ConfigureAwait(false);
        try
        {
            await use(id).ConfigureAwait(false);
        }
        finally
        {
            await engine.RemoveAsync(id, CancellationToken.None).ConfigureAwait(false);
        }
    }

    /// <summary>Podman hides what an image has at a <c>VOLUME</c> until it has tried to start the container.</summary>
    static async Task FillOwnVolumesAsync(Engine engine, string id, CancellationToken cancel)
    {
        if (!(await engine.VersionAsync(cancel).ConfigureAwait(false)).IsPodman) return;
        try
        {
            await engine.StartAsync(id, cancel).ConfigureAwait(false);
        }
        catch (EngineFault)
        {
            // The helper has no program.
        }
    }

    /// <param name="scratch">A directory for the archive. The engine cannot read and write one container at once.</param>
    static async Task CopyAsync(Engine engine, string id, string path, string scratch, CancellationToken cancel)
    {
        await using var archive = Temporary(Path.Combine(scratch, "fill.tar"));
        var found = await engine.AskAsync(
            token => engine.Client.Containers.GetArchiveFromContainerAsync(id, new() { Path = path }, statOnly: false, token), cancel)
            .ConfigureAwait(false);
        await using (var stream = found.Stream!) await stream.CopyToAsync(archive, cancel).ConfigureAwait(false);
        if ((found.Stat.Mode & DirectoryBit) == 0) return;
        archive.Position = 0;

        // Docker sets no owner on the directory that it extracts into. Podman does, and reaches a mount only from inside it.
        var isPodman = (await engine.VersionAsync(cancel).ConfigureAwait(false)).IsPodman;
        await using var renamed = isPodman ? Temporary(Path.Combine(scratch, "fill-renamed.tar")) : null;
        if (renamed is not null) await RenameTopAsync(archive, renamed, cancel).ConfigureAwait(false);
        await ExtractAsync(engine, id, isPodman ? MountPathOf(path) : Staging, renamed ?? archive, cancel).ConfigureAwait(false);
    }

    static Task<bool> ExtractAsync(Engine engine, string id, string path, Stream archive, CancellationToken cancel) =>
        engine.AskAsync(async token =>
        {
            var into = new CopyToContainerParameters { Path = path, CopyUIDGID = false };
            await engine.Client.Containers.ExtractArchiveToContainerAsync(id, into, archive, token).ConfigureAwait(false);
            return true;
        }, cancel);

    static string MountPathOf(string path) => $"{Staging}/{Path.GetFileName(path)}";

    static FileStream Temporary(string path) =>
        new(path, FileMode.Create, FileAccess.ReadWrite, FileShare.None, 1 << 16, FileOptions.DeleteOnClose);

    /// <summary>Copies an archive with its top directory renamed to <c>.</c>. It may lack its end marker.</summary>
    static async Task RenameTopAsync(Stream from, Stream to, CancellationToken cancel)
    {
        static string Renamed(string name) => $"./{name.Split('/', 2).ElementAtOrDefault(1)}";
        await using var reader = new TarReader(from, leaveOpen: true);
        await using (var writer = new TarWriter(to, leaveOpen: true))
            while (from.Position < from.Length && await reader.GetNextEntryAsync(false, cancel).ConfigureAwait(false) is { } entry)
            {
                entry.Name = Renamed(entry.Name);
                if (entry.EntryType == TarEntryType.HardLink) entry.LinkName = Renamed(entry.LinkName);
                await writer.WriteEntryAsync(entry, cancel).ConfigureAwait(false);
            }
        to.Position = 0;
    }

    /// <summary>A directory that the node may not read belongs to a container already.</summary>
    static bool IsEmpty(string directory)
    {
        try
        {
            return !Directory.EnumerateFileSystemEntries(directory).Any();
        }
        catch (UnauthorizedAccessException)
        {
            return false;
        }
    }
}
