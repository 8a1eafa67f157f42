using Gossip.Core.Ports;
using Gossip.Core.Templates;

namespace Gossip.Runtimes.Volumes;

/// <summary>
/// Copies each <see cref="VolumeSeed"/> of a pod into its volume, unless its path exists. The copy gets its name only when it is whole
/// and on the disk, so a crash leaves no half of a database, and files that a container deletes do not come back.
/// </summary>
static class VolumeSeeder
{
    static readonly TimeSpan SyncTimeout = TimeSpan.FromMinutes(10);

    /// <summary>Pods that share a claim start together. A fixed set of locks needs no clean-up.</summary>
    static readonly SemaphoreSlim[] Locks = [.. Enumerable.Range(0, 32).Select(_ => new SemaphoreSlim(1))];

    /// <summary>Keeps others from filling the same volume, or from taking a half-filled one for used.</summary>
    public static SemaphoreSlim LockOf(PodTemplate template, string volume)
    {
        var shared = template.Volumes.OfType<ClaimVolume>().FirstOrDefault(claim => claim.Name == volume)?.Claim ?? volume;
        return Locks[(uint)StringComparer.Ordinal.GetHashCode(shared) % Locks.Length];
    }

    /// <param name="copy">Copies <see cref="VolumeSeed.Root"/> of the requested image into a directory, under that same name.</param>
    /// <exception cref="VolumeError">A volume is missing.</exception>
    public static async Task SeedAsync(
        ImageRequest container, PodVolumes volumes, IImageSource? images, Func<ImageRequest, string, Task> copy, CancellationToken cancel)
    {
        var template = container.Launch.Template;
        foreach (var seed in ContainerAnnotations.Seeds(template.Annotations))
        {
            var gate = LockOf(template, seed.Volume);
            await gate.WaitAsync(cancel).ConfigureAwait(false);
            try
            {
                // Without a container's name, no digest is pinned for it.
                var source = container.Container with { Name = "", Image = seed.Image, PullPolicy = PullPolicy.IfNotPresent };
                if (!await TrySeedAsync(seed, volumes, parent => copy(container with { Container = source }, parent)).ConfigureAwait(false))
                    continue;
            }
            finally
            {
                gate.Release();
            }
            if (images is not null && template.Volumes.Any(volume => volume.Name == seed.Volume && volume is not EmptyDirVolume))
                await images.DiscardSeedAsync(container.Launch, seed.Image, cancel).ConfigureAwait(false);
        }
    }

    /// <returns>False if the path exists.</returns>
    static async Task<bool> TrySeedAsync(VolumeSeed seed, PodVolumes volumes, Func<string, Task> copyInto)
    {
        var mount = new VolumeMount(seed.Volume, "/", "", ReadOnly: false);
        using (var root = OpenFile.At(volumes.Source(mount)))
        using (var existing = root.Find(seed.Path, followsLast: false))
            if (existing is not null) return false;

        var parent = volumes.PinnedSource(
            mount with { SubPath = Path.GetDirectoryName(seed.Path)! }, volumes.PinPath($"{seed.Volume}+seed"));
        var staged = Path.Combine(parent, VolumeSeed.Root);
        // A running container may swap a directory in there for a link. Unlike .NET, rm does not look a path up twice.
        if (Path.Exists(staged)) ProgramRunner.Run("rm", ["-rf", "--", staged], SyncTimeout);
        await copyInto(parent).ConfigureAwait(false);
        ProgramRunner.Run("sync", ["-f", parent], SyncTimeout);
        VolumeCalls.Replace(staged, Path.Combine(parent, Path.GetFileName(seed.Path)));
        ProgramRunner.Run("sync", ["-f", parent], SyncTimeout);
        return true;
    }
}
