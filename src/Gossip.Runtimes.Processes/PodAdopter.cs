using System.Collections.Immutable;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Runtimes.Pods;
using Gossip.Runtimes.Processes.Containers;
using Gossip.Runtimes.Processes.Isolation;
using Gossip.Runtimes.Processes.Kernel;
using Gossip.Runtimes.Processes.Logs;
using Gossip.Runtimes.Processes.Network;

namespace Gossip.Runtimes.Processes;

/// <summary>Finds the pods of the node's last life: what runs on, what ended meanwhile, and what nobody can use any more.</summary>
sealed class PodAdopter(ProcessContext context, PodRemover remover, ContainerLives containers, IContainerDriver driver)
{
    /// <inheritdoc cref="IPodRuntime.AdoptAsync"/>
    public async Task<ImmutableArray<SurvivingPod>> AdoptAsync(CancellationToken cancel)
    {
        OwnerOnly.CreateFolder(context.Root); // variables hold passwords
        var survivors = ImmutableArray.CreateBuilder<SurvivingPod>();
        foreach (var path in Directory.EnumerateDirectories(context.Root).Order(StringComparer.Ordinal))
        {
            cancel.ThrowIfCancellationRequested();
            var folder = new PodFolder(path);
            if (folder.TryRead() is not { } file || PodFolder.Of(context.Root, file.Launch.Pod).Path != path)
                await remover.ClearAsync(folder).ConfigureAwait(false);
            else if (folder.IsSuspended || HasLostSandbox(folder))
            {
                await remover.SuspendAsync(file.Launch, folder, file.Ip).ConfigureAwait(false);
                survivors.Add(SurvivingPod.Suspended(driver.Classes[0], file.Launch));
            }
            else
                survivors.Add(await AdoptAsync(folder, file).ConfigureAwait(false));
        }
        foreach (var orphan in context.Groups?.Pods() ?? [])
        {
            var path = Path.Combine(context.Root, orphan);
            if (!Directory.Exists(path)) await remover.ClearAsync(new PodFolder(path)).ConfigureAwait(false);
        }
        if (context.Pods.IsEmpty) context.Groups?.RemoveEmpty();
        context.Groups?.UpdateWeight();
        context.ReportPlainPods();
        driver.Images?.ReleaseAllBut(context.Pods.Concat(context.Suspended).Where(pod => !pod.Value.Folder.Rests).Select(pod => pod.Key));
        return survivors.DrainToImmutable();
    }

    bool HasLostSandbox(PodFolder folder) => !folder.Rests && PodSandbox.IsIn(folder) && remover.FindSandbox(folder) is null;

    /// <summary>Releases up to 0.4.0 left the default weight, with which an old pod would outweigh the new ones.</summary>
    void SetWeight(ProcessPod pod)
    {
        try
        {
            context.Groups!.Group(Path.GetFileName(pod.Folder.Path)).SetWeight(pod.Launch.Template.Requests.Cpu);
        }
        catch (Exception gone) when (gone is IOException or UnauthorizedAccessException)
        {
            // Its group is gone, or has no cpu controller. The pod must be adopted anyway.
        }
    }

    async Task<SurvivingPod> AdoptAsync(PodFolder folder, PodFile file)
    {
        var pod = new ProcessPod(file.Launch, file.Ip, folder, remover.FindSandbox(folder), context.Policy);
        if (pod.Sandbox is not null) SetWeight(pod);
        var survivors = ImmutableArray.CreateBuilder<SurvivingContainer>();
        foreach (var spec in file.Launch.Template.AllContainers)
        {
            var container = ContainerFolder.Of(folder, spec.Name);
            if (pod.Sandbox is not null) new PodMemory(folder).UnmountRoot(spec.Name); // the node may have died while it started
            var start = container.ReadStart();
            var runs = start?.Process is { } first
                && ProcessTable.Find(first.Pid) is { IsAlive: true } now && now.StartTime == first.StartTime;
            var log = runs ? new ContainerLog(container.LogPath, container.TimesPath, context.Options.LogLimit) : null;
            var process = new ContainerProcess(
                spec, start?.Attempt ?? 0, start?.At ?? default, container, start?.Process, context.GroupOf(pod, spec.Name), log)
            {
                Image = runs ? driver.ImageOf(pod, spec.Name) : null,
            };
            if (start is null)
            {
                // The node died between starting it and its record. What makes an isolated one is in no group yet.
                await Family.KillAsync(context.Watcher, session: 0, container.Path).ConfigureAwait(false);
                await process.KillAsync(context.Watcher).ConfigureAwait(false);
                continue;
            }
            pod.Put(process);
            if (log is not null)
            {
                context.Logs.Add(log);
                survivors.Add(new SurvivingContainer(spec.Name, start.Attempt, start.At, ExitCode: null));
                containers.Follow(file.Launch.Pod, process);
            }
            else
            {
                var exit = await process.EndAsync(context.Watcher, context.Logs, context.Leftovers).ConfigureAwait(false);
                process.MarkReported();
                survivors.Add(new SurvivingContainer(spec.Name, start.Attempt, start.At, exit.Code)
                {
                    Reason = ContainerLives.ReasonOf(process), Message = ContainerLives.MessageOf(process),
                });
            }
        }
        if (!folder.Rests) context.Addresses.Keep(file.Ip);
        try
        {
            if (!folder.Rests) pod.HostPorts = HostPorts.Open(pod, context.Options.HostAddress, context.Options);
        }
        catch (HostPortError error)
        {
            context.Reports.Note(NoteLevel.Warning, "HostPortLost", file.Launch.Name, error.Message); // somebody took it while we were away
        }
        context.Pods[file.Launch.Pod] = pod;
        return new SurvivingPod(driver.Classes[0], file.Launch, file.Ip, survivors.DrainToImmutable());
    }
}
