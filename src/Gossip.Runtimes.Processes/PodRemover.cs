using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Runtimes.Pods;
using Gossip.Runtimes.Processes.Isolation;
using Gossip.Runtimes.Processes.Kernel;

namespace Gossip.Runtimes.Processes;

/// <summary>Ends what is left of pods and frees what they held.</summary>
sealed class PodRemover(ProcessContext context)
{
    /// <summary>A directory with large volumes lets the next ones pass after this time.</summary>
    static readonly TimeSpan MaxTurn = TimeSpan.FromMilliseconds(100);

    /// <summary>A folder that tells of no pod (cut while it was written, damaged): nothing may run from it.</summary>
    public async Task ClearAsync(PodFolder folder)
    {
        context.Reports.Note(NoteLevel.Warning, "PodFolderUnreadable", folder.Path, "stopped its processes and removed it");
        await Family.KillAllAsync(context.Watcher, folder.Path).ConfigureAwait(false);
        await EndGroupAsync(Path.GetFileName(folder.Path)).ConfigureAwait(false);
        folder.Delete(context.Options.Note);
    }

    /// <summary>What the containers of an isolated pod share; null when it is gone, or the pod is plain.</summary>
    public PodSandbox? FindSandbox(PodFolder folder) => context.Groups is null ? null : PodSandbox.Find(folder);

    /// <summary>Kills what is left of a pod and frees what it held.</summary>
    public async Task FreeAsync(PodFolder folder, string ip)
    {
        var hasAddress = !folder.Rests;
        await EndSandboxAsync(folder, ip).ConfigureAwait(false);
        await DeleteInTurnAsync(folder).ConfigureAwait(false);
        if (hasAddress) context.Addresses.Free(ip);
    }

    /// <summary>The kernel locks the parent directory for each removal, so many at once would only spin and block threads.</summary>
    async Task DeleteInTurnAsync(PodFolder folder)
    {
        await context.DeletionTurn.WaitAsync().ConfigureAwait(false);
        var deletion = Task.Run(() => folder.Delete(context.Options.Note));
        await deletion.WaitAsync(MaxTurn).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        context.DeletionTurn.Release();
        await deletion.ConfigureAwait(false);
    }

    /// <summary>The same, but its folder stays.</summary>
    public async Task RestAsync(PodFolder folder, string ip)
    {
        if (folder.Rests) return;
        await EndSandboxAsync(folder, ip).ConfigureAwait(false);
        folder.Rest();
        context.Addresses.Free(ip);
    }

    /// <summary>Kills what is left of a pod and frees its mounts. Its files stay, and its address is the caller's to free.</summary>
    public async Task SuspendAsync(PodLaunch launch, PodFolder folder, string ip)
    {
        await EndSandboxAsync(folder, ip).ConfigureAwait(false);
        folder.Suspend();
        context.Suspended[launch.Pod] = new ProcessPod(launch, "", folder, sandbox: null, context.Policy);
    }

    async Task EndSandboxAsync(PodFolder folder, string ip)
    {
        if (PodSandbox.IsIn(folder))
        {
            await EndGroupAsync(Path.GetFileName(folder.Path)).ConfigureAwait(false);
            if (FindSandbox(folder) is { } sandbox)
            {
                await PodNetwork.RemoveAsync(ip).ConfigureAwait(false);
                await sandbox.EndAsync(context.Watcher).ConfigureAwait(false);
            }
        }
    }

    /// <summary>Kills what is in the control group of a pod, and removes the group.</summary>
    public async Task EndGroupAsync(string pod)
    {
        if (context.Groups?.Group(pod) is not { } group) return;
        if (!await group.KillAsync().ConfigureAwait(false))
            context.Reports.Note(NoteLevel.Warning, "ContainerNotKillable", pod, "it is stuck in the kernel");
        else if (!group.Remove())
            context.Reports.Note(NoteLevel.Warning, "ControlGroupRemains", pod, "it could not be removed");
        context.Groups.UpdateWeight();
    }
}
