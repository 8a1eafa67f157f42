using System.Formats.Tar;
using Docker.DotNet.Models;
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

    /// <param name="recipe">Of the container that is about to be created.</param>
    /// <param name="scratch">A directory for the archive. The engine cannot read and write one container at once.</param>
    public static async Task FillAsync(
        Engine engine, PodTemplate template, ContainerSpec container, PodVolumes volumes, CreateContainerParameters recipe, string scratch,
        CancellationToken cancel)
    {
        var named = template.Annotations[AnnotationReader.FillVolumes]?.Split(',', StringSplitOptions.TrimEntries) ?? [];
        foreach (var mount in container.Mounts.Where(mount => named.Contains(mount.Volume) && mount.SubPath.Length == 0))
        {
            if (template.Volumes.First(volume => volume.Name == mount.Volume) is not (ClaimVolume or EmptyDirVolume) or { ReadOnly: true })
                continue;
            var (source, path) = (volumes.Source(mount), mount.Path.TrimEnd('/'));
            if (!IsEmpty(source)) continue;
            var helper = new CreateContainerParameters
            {
                Name = $"{recipe.Name}_fill_{mount.Volume}",
                Image = recipe.Image,
                User = recipe.User, // Podman exports every file as this user's
                Entrypoint = ["/never-runs"],
                HostConfig = new HostConfig
                {
                    NetworkMode = "none",
                    Mounts = [new Mount { Type = "bind", Source = source, Target = MountPathOf(path) }],
                },
            };
            var id = await engine.CreateAsync(helper, _ => { }, cancel).ConfigureAwait(false);
            try
            {
                await CopyAsync(engine, id, path, scratch, cancel).ConfigureAwait(false);
            }
            catch (EngineFault absent) when (absent.IsNotFound)
            {
                // The image has nothing at that path.
            }
            finally
            {
                await engine.RemoveAsync(id, CancellationToken.None).ConfigureAwait(false);
            }
        }
    }

    static async Task CopyAsync(Engine engine, string id, string path, string scratch, CancellationToken cancel)
    {
        var containers = engine.Client.Containers;
        var found = await engine.AskAsync(
            token => containers.GetArchiveFromContainerAsync(id, new() { Path = path }, statOnly: false, token), cancel)
            .ConfigureAwait(false);
        await using var archive = Temporary(Path.Combine(scratch, "fill.tar"));
        await using (var stream = found.Stream!) await stream.CopyToAsync(archive, cancel).ConfigureAwait(false);
        if ((found.Stat.Mode & DirectoryBit) == 0) return;
        archive.Position = 0;

        // Docker sets no owner on the directory that it extracts into. Podman does, and reaches a mount only from inside it.
        var isPodman = (await engine.VersionAsync(cancel).ConfigureAwait(false)).IsPodman;
        await using var renamed = isPodman ? Temporary(Path.Combine(scratch, "fill-renamed.tar")) : null;
        if (renamed is not null) await RenameTopAsync(archive, renamed, cancel).ConfigureAwait(false);
        var into = new CopyToContainerParameters { Path = isPodman ? MountPathOf(path) : Staging, CopyUIDGID = false };
        await engine.AskAsync(async token =>
        {
            await containers.ExtractArchiveToContainerAsync(id, into, renamed ?? archive, token).ConfigureAwait(false);
            return true;
        }, cancel).ConfigureAwait(false);
    }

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
