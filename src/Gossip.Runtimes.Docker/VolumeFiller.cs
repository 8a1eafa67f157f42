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
                Entrypoint = ["/never-runs"],
                HostConfig = new HostConfig
                {
                    NetworkMode = "none",
                    Mounts = [new Mount { Type = "bind", Source = source, Target = $"{Staging}/{Path.GetFileName(path)}" }],
                },
            };
            var id = await engine.CreateAsync(helper, _ => { }, cancel).ConfigureAwait(false);
            try
            {
                await engine.AskAsync(token => CopyAsync(engine, id, path, scratch, token), cancel).ConfigureAwait(false);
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

    static async Task<bool> CopyAsync(Engine engine, string id, string path, string scratch, CancellationToken cancel)
    {
        var containers = engine.Client.Containers;
        var found = await containers.GetArchiveFromContainerAsync(id, new() { Path = path }, statOnly: false, cancel).ConfigureAwait(false);
        await using var archive = new FileStream(
            Path.Combine(scratch, "fill.tar"), FileMode.Create, FileAccess.ReadWrite, FileShare.None, 1 << 16, FileOptions.DeleteOnClose);
        await using (var stream = found.Stream!) await stream.CopyToAsync(archive, cancel).ConfigureAwait(false);
        if ((found.Stat.Mode & DirectoryBit) == 0) return false;
        archive.Position = 0;
        await containers.ExtractArchiveToContainerAsync(id, new() { Path = Staging, CopyUIDGID = false }, archive, cancel)
            .ConfigureAwait(false);
        return true;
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
