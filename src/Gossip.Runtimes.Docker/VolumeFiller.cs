using System.Formats.Tar;
using Docker.DotNet.Models;
using Gossip.Core.Ports;
using Gossip.Core.Templates;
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

    /// <summary>Runs before the container's own recipe is made, because making that creates the parts of volumes that it mounts.</summary>
    /// <param name="name">The name that the container will have.</param>
    public static Task SeedAsync(
        Engine engine, ClusterImages images, IImageSource? source, DockerPod pod, ImageRequest request, string name,
        CancellationToken cancel) => VolumeSeeder.SeedAsync(request, pod.Volumes, source, async (seed, directory) =>
        {
            var helper = HelperOf($"{name}_seed", (await images.EnsureAsync(seed, cancel).ConfigureAwait(false)).Name, directory, Staging);
            var scratch = pod.Folder.ContainerPath(request.Container.Name);
            await WithHelperAsync(engine, helper, async id =>
            {
                await using var archive = Temporary(Path.Combine(scratch, "fill.tar"));
                await ExportAsync(engine, id, $"/{VolumeSeed.Root}", archive, cancel).ConfigureAwait(false);
                await ExtractAsync(engine, id, Staging, archive, cancel).ConfigureAwait(false);
            }, cancel).ConfigureAwait(false);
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
        foreach (var (path, source, needsFiles) in EngineVolumes.Of(pod, container, image))
        {
            if (needsFiles) await FillOneAsync(Path.GetFileName(source), source, path).ConfigureAwait(false);
            if (needsFiles && pod.IsLabelled == true) recipe.HostConfig!.Binds!.Add($"{source}:{path}:rw,z");
            else recipe.HostConfig!.Mounts!.Add(new Mount { Type = "bind", Source = source, Target = path });
        }

        async Task FillOneAsync(string name, string source, string path)
        {
            if (!IsEmpty(source)) return;
            var helper = HelperOf($"{recipe.Name}_fill_{name}", recipe.Image, source, MountPathOf(path));
            helper.User = recipe.User; // Podman exports every file as this user's
            try
            {
                var scratch = pod.Folder.ContainerPath(container.Name);
                await WithHelperAsync(engine, helper, id => CopyAsync(engine, id, path, scratch, cancel), cancel).ConfigureAwait(false);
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
        Entrypoint = ["/never-runs"],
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

    /// <param name="scratch">A directory for the archive. The engine cannot read and write one container at once.</param>
    static async Task CopyAsync(Engine engine, string id, string path, string scratch, CancellationToken cancel)
    {
        await using var archive = Temporary(Path.Combine(scratch, "fill.tar"));
        if (!await ExportAsync(engine, id, path, archive, cancel).ConfigureAwait(false)) return;

        // Docker sets no owner on the directory that it extracts into. Podman does, and reaches a mount only from inside it.
        var isPodman = (await engine.VersionAsync(cancel).ConfigureAwait(false)).IsPodman;
        await using var renamed = isPodman ? Temporary(Path.Combine(scratch, "fill-renamed.tar")) : null;
        if (renamed is not null) await RenameTopAsync(archive, renamed, cancel).ConfigureAwait(false);
        await ExtractAsync(engine, id, isPodman ? MountPathOf(path) : Staging, renamed ?? archive, cancel).ConfigureAwait(false);
    }

    /// <returns>Whether the path is a directory.</returns>
    static async Task<bool> ExportAsync(Engine engine, string id, string path, Stream archive, CancellationToken cancel)
    {
        var found = await engine.AskAsync(
            token => engine.Client.Containers.GetArchiveFromContainerAsync(id, new() { Path = path }, statOnly: false, token), cancel)
            .ConfigureAwait(false);
        await using (var stream = found.Stream!) await stream.CopyToAsync(archive, cancel).ConfigureAwait(false);
        archive.Position = 0;
        return (found.Stat.Mode & DirectoryBit) != 0;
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
