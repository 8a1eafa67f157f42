using Gossip.Core.Ports;
using Gossip.Runtimes.Pods;
using Gossip.Runtimes.Volumes;

namespace Gossip.Runtimes.Docker;

/// <summary>A pod of this node, prepared or about to be.</summary>
/// <param name="run">How the pod is called in labels and on disk.</param>
/// <remarks>Thread-safe.</remarks>
sealed class DockerPod(PodLaunch launch, string run, PodFolder folder, PodPolicy policy)
{
    readonly Dictionary<string, List<DockerContainer>> attempts = new(StringComparer.Ordinal); // the latest last

    public PodLaunch Launch { get; private set; } = launch;
    public string Run => run;
    public PodFolder Folder => folder;
    public PodVolumes Volumes { get; } = new(folder, launch.Template, policy);

    /// <summary>Null unless it is a singleton.</summary>
    public LeaseFile? Lease { get; } = launch.Template.IsSingleton ? new(folder.Path) : null;

    /// <summary>Its containers start in parallel, and share one watchdog.</summary>
    public SemaphoreSlim StartingWatchdog { get; } = new(1);

    /// <summary>Empty until the pod is prepared.</summary>
    public string Ip { get; set; } = "";

    /// <summary>The pause container's id; empty until there is one.</summary>
    public string Pause { get; set; } = "";

    /// <summary>Of the pause container with that id. Null until it is needed.</summary>
    public (string Id, LocalCgroup Group)? PauseCgroup { get; set; }

    /// <summary>See <see cref="ContainerFacts.IsLabelled"/>; null until the pause container was inspected.</summary>
    public bool? IsLabelled { get; set; }

    /// <summary>Being taken apart, or reported as failed: what happens to its containers now is no news.</summary>
    public bool IsEnding { get; set; }

    /// <inheritdoc cref="SurvivingPod.IsSuspended"/>
    public bool IsSuspended { get; private set; }

    /// <summary>Call it once none of its containers runs.</summary>
    public void Suspend()
    {
        IsEnding = true;
        IsSuspended = true;
        Ip = "";
        foreach (var container in Containers()) container.IsOfEarlierSandbox = true;
        folder.Suspend();
    }

    /// <summary>Takes over the ended containers of the suspended pod that this one continues.</summary>
    public void Resume(DockerPod suspended)
    {
        lock (attempts)
            foreach (var (name, list) in suspended.attempts) attempts[name] = [.. list];
        Pause = suspended.Pause;
        folder.Resume();
    }

    /// <summary>Takes in a container that it was not prepared with, or another image. A later life of the node finds it too.</summary>
    public void Follow(ContainerStart start)
    {
        lock (attempts)
        {
            if (start.ApplyTo(Launch.Template) is not { } changed) return;
            Launch = Launch with { Template = changed };
            folder.Write(new PodFile(Ip, Launch));
        }
    }

    public DockerContainer? Find(string container)
    {
        lock (attempts) return attempts.TryGetValue(container, out var list) ? list[^1] : null;
    }

    public DockerContainer? Find(string container, int attempt)
    {
        lock (attempts) return attempts.TryGetValue(container, out var list) ? list.Find(one => one.Attempt == attempt) : null;
    }

    public DockerContainer? Previous(string container)
    {
        lock (attempts) return attempts.TryGetValue(container, out var list) && list.Count > 1 ? list[^2] : null;
    }

    /// <returns>What need not be kept any more: everything but this and the one before it.</returns>
    public IReadOnlyList<DockerContainer> Put(DockerContainer container)
    {
        lock (attempts)
        {
            if (!attempts.TryGetValue(container.Name, out var list)) attempts[container.Name] = list = [];
            list.RemoveAll(one => one.Attempt == container.Attempt || one.Id == container.Id);
            list.Add(container);
            list.Sort((one, other) => one.Attempt.CompareTo(other.Attempt));
            var old = list.GetRange(0, Math.Max(0, list.Count - 2));
            list.RemoveRange(0, old.Count);
            return old;
        }
    }

    public void Forget(DockerContainer container)
    {
        lock (attempts)
            if (attempts.TryGetValue(container.Name, out var list) && list.Remove(container) && list.Count == 0)
                attempts.Remove(container.Name);
    }

    /// <summary>The latest attempt of each container.</summary>
    public DockerContainer[] Containers()
    {
        lock (attempts) return [.. attempts.Values.Select(list => list[^1])];
    }
}
