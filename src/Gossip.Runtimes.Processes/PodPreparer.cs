using System.Collections.Immutable;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Runtimes.Pods;
using Gossip.Runtimes.Processes.Containers;
using Gossip.Runtimes.Processes.Isolation;
using Gossip.Runtimes.Processes.Network;
using Gossip.Runtimes.Volumes;

namespace Gossip.Runtimes.Processes;

/// <summary>What a pod has before its first container: an address, volumes, and when it is isolated what its containers share.</summary>
sealed class PodPreparer(ProcessContext context, PodRemover remover, IContainerDriver driver)
{
    sealed class PrepareError(string reason, string message) : Exception(message)
    {
        public string Reason => reason;
    }

    /// <inheritdoc cref="IPodRuntime.PrepareAsync"/>
    public async Task PrepareAsync(PodLaunch launch, ImmutableArray<VolumeFiles> files, CancellationToken cancel)
    {
        var run = launch.Pod;
        if (context.Pods.TryGetValue(run, out var known))
        {
            context.Reports.Report(new PodPrepared(run, known.Ip));
            return;
        }
        var folder = PodFolder.Of(context.Root, run);
        await context.Turns.WaitAsync(cancel).ConfigureAwait(false);
        try
        {
            if (launch.Template.AllContainers.FirstOrDefault(container => !PodFolder.IsName(container.Name)) is { } nameless)
                throw new PrepareError("InvalidSpec", $"'{nameless.Name}' is not a valid container name");
            if (!context.Isolates && launch.Template.Sysctls is [{ Key: var setting }, ..])
                throw new PrepareError("SysctlForbidden", $"this node does not isolate pods, and {setting} would affect the whole machine");
            var pod = await PrepareAsync(launch, folder).ConfigureAwait(false);
            try
            {
                if (pod.Sandbox is { } sandbox)
                    await DockerResolver.RedirectAsync(launch, sandbox.HolderPid, pod.Ip, context.Reports).ConfigureAwait(false);
                pod.Volumes.Create(files);
                if (context.Suspended.ContainsKey(run)) Resume(pod);
                pod.HostPorts = HostPorts.Open(pod, launch.HostIp ?? context.Options.HostAddress, context.Options);
            }
            catch
            {
                await UndoAsync(launch, folder, pod.Ip).ConfigureAwait(false);
                throw;
            }
            context.Pods[run] = pod;
            context.Suspended.TryRemove(run, out _);
            context.Reports.Report(new PodPrepared(run, pod.Ip));
        }
        catch (Exception fault) when (fault is PrepareError or VolumeError or HostPortError or IOException or UnauthorizedAccessException)
        {
            context.Reports.Report(new PodFailed(run, ReasonOf(fault), fault.Message) { LostVolume = (fault as VolumeError)?.LostVolume });
        }
        finally
        {
            context.Turns.Release();
        }
    }

    static void Resume(ProcessPod pod)
    {
        PodLease.Forget(pod.Folder);
        foreach (var container in pod.Launch.Template.AllContainers) ContainerFolder.Of(pod.Folder, container.Name).ForgetAttempt();
        if (pod.Sandbox is null) PodSandbox.Forget(pod.Folder); // The node may have isolated its pods before.
        pod.Folder.Resume();
    }

    /// <summary>A pod that cannot be resumed keeps its logs until it is stopped.</summary>
    async Task UndoAsync(PodLaunch launch, PodFolder folder, string ip)
    {
        if (!context.Suspended.ContainsKey(launch.Pod))
        {
            await remover.FreeAsync(folder, ip).ConfigureAwait(false);
            return;
        }
        await remover.SuspendAsync(launch, folder, ip).ConfigureAwait(false);
        context.Addresses.Free(ip);
    }

    static string ReasonOf(Exception fault) => fault switch
    {
        PrepareError error => error.Reason,
        VolumeError => "FailedMount",
        HostPortError => "HostPortConflict",
        _ => "StorageError",
    };

    async Task<ProcessPod> PrepareAsync(PodLaunch launch, PodFolder folder)
    {
        while (true)
        {
            var ip = launch.Template.HostNetwork ? launch.HostIp ?? context.Options.HostAddress
                : context.Addresses.Take(context.Isolates ? Ipv4Range.TryParse(launch.Range) : null)
                    ?? throw new PrepareError("NoAddress", "all pod addresses of this node are in use");
            try
            {
                folder.Write(new PodFile(ip, launch));
                if (!context.Isolates) return new ProcessPod(launch, ip, folder, sandbox: null, context.Policy);
                var (sandbox, problem) = await IsolateAsync(launch, folder, ip).ConfigureAwait(false);
                if (sandbox is not null) return new ProcessPod(launch, ip, folder, sandbox, context.Policy);
                await remover.EndGroupAsync(Path.GetFileName(folder.Path)).ConfigureAwait(false);
                if (PodNetwork.IsTaken(problem)) continue; // another node of this machine has it; ours will not try it again
                throw new PrepareError("FailedCreatePodSandBox", problem);
            }
            catch
            {
                await UndoAsync(launch, folder, ip).ConfigureAwait(false);
                throw;
            }
        }
    }

    async Task<(PodSandbox? Sandbox, string Problem)> IsolateAsync(PodLaunch launch, PodFolder folder, string ip)
    {
        var group = context.Groups!.Group(Path.GetFileName(folder.Path));
        group.Create();
        group.LimitProcesses(launch.Template.PidsLimit);
        if (launch.Template.MemoryLimit is { } limit) group.LimitMemory(limit + PodTemplate.HelperMemory);
        group.SetWeight(launch.Template.Requests.Cpu);
        context.Groups.UpdateWeight();
        new PodMemory(folder).Mount();
        var sysctls = launch.Template.HostNetwork ? launch.Template.Sysctls : driver.NetworkSysctls.AddRange(launch.Template.Sysctls);
        return await PodSandbox.StartAsync(folder, PodHostname.Of(launch), launch.Template.HostNetwork ? null : ip, sysctls)
            .ConfigureAwait(false);
    }
}
