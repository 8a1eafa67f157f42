using System.Globalization;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Templates;
using Gossip.Runtimes.Pods;

namespace Gossip.Runtimes.Docker;

/// <summary>
/// Lets a container keep its own files, by starting the engine's container again instead of a new one. Its labels cannot change, and its
/// log goes on. So the pod's folder says which attempt it is and where that begins in the log, and has a copy of the attempt before.
/// </summary>
sealed class KeptContainers(Engine engine)
{
    /// <summary>The next attempt in the engine's container of the last one; null if it needs a new container.</summary>
    public async Task<DockerContainer?> TryReuseAsync(
        DockerPod pod, DockerContainer? last, int attempt, string image, CancellationToken cancel)
    {
        if (last is null || !ContainerAnnotations.KeepsImageVolumes(pod.Launch.Template.Annotations)) return null;
        using var log = new MemoryStream();
        try
        {
            var found = await engine.InspectAsync(last.Id, cancel).ConfigureAwait(false);
            if (DigestOf(found.Image) != DigestOf(image)) return null;
            var query = StampedLog.Query with { Since = last.LogStart };
            await new ContainerAccess(engine).ReadLogsAsync(last.Id, query, log, cancel).ConfigureAwait(false);
        }
        catch (EngineFault gone) when (gone.IsNotFound)
        {
            return null;
        }
        var now = RuntimeNews.Now();
        OwnerOnly.Write(PreviousLogPath(pod, last.Name), StampedLog.Trim(log.ToArray()));
        OwnerOnly.Write(RecordPath(pod, last.Name), FormattableString.Invariant($"{last.Id} {attempt} {now.UnixMilliseconds}"));
        return new DockerContainer(last.Name, attempt, last.Id) { Image = image, LogStart = now };
    }

    /// <summary>The attempt that one of the engine's containers stands for.</summary>
    /// <param name="labelled">The attempt for which it was created.</param>
    public static DockerContainer Recall(DockerPod pod, string name, int labelled, string id)
    {
        var path = RecordPath(pod, name);
        if (!File.Exists(path) || File.ReadAllText(path).Split(' ') is not [var recorded, var attempt, var start] || recorded != id)
            return new DockerContainer(name, labelled, id);
        return new DockerContainer(name, int.Parse(attempt, CultureInfo.InvariantCulture), id)
        {
            LogStart = new WallTime(long.Parse(start, CultureInfo.InvariantCulture)),
        };
    }

    /// <summary>A <see cref="StampedLog"/>, for a container that has a <see cref="DockerContainer.LogStart"/>.</summary>
    public static string PreviousLogPath(DockerPod pod, string name) => Path.Combine(pod.Folder.ContainerPath(name), "log.previous");

    static string RecordPath(DockerPod pod, string name) => Path.Combine(pod.Folder.ContainerPath(name), "attempt");

    static string DigestOf(string image) => image.Split(':')[^1];
}
