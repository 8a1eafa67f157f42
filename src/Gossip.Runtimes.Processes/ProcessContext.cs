using System.Collections.Concurrent;
using System.Collections.Immutable;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Templates;
using Gossip.Runtimes.Pods;
using Gossip.Runtimes.Processes.Containers;
using Gossip.Runtimes.Processes.Isolation;
using Gossip.Runtimes.Processes.Kernel;
using Gossip.Runtimes.Processes.Logs;
using Gossip.Runtimes.Processes.Network;
using Gossip.Runtimes.Volumes;

namespace Gossip.Runtimes.Processes;

/// <summary>What the parts of the runtime share: the pods there are, and the machine as far as they use it.</summary>
sealed class ProcessContext : IDisposable
{
    /// <exception cref="PlatformNotSupportedException">This machine cannot run process pods as the options ask.</exception>
    public ProcessContext(ProcessRuntimeOptions options)
    {
        Options = options;
        Reports = new RuntimeNews(options.Note);
        Root = VolumeCalls.RealPath(options.Folder);
        Policy = options.Policy with { Hidden = [.. options.Policy.Hidden, .. options.Hidden.IsDefault ? [] : options.Hidden, Root] };
        Hidden = [.. Policy.Hidden, .. OperatingSystem.IsLinux() ? Credentials.Paths() : []];
        Groups = IsolationTools.FindGroups(Root);
        Isolates = options.Isolation != ProcessIsolation.None && CheckIsolation();
        AppArmor = Isolates ? AppArmor.OfMachine : AppArmor.Off;
        if (AppArmor.Problem is { Length: > 0 } problem)
            Reports.Note(NoteLevel.Warning, "AppArmorNotLoaded", AppArmor.Name, $"containers get no default AppArmor profile: {problem}");
        Addresses = Isolates ? options.Addresses ?? new(options.Node, AddressRange.Shared) : new(options.Node, AddressRange.Loopback);
        Watcher = new ProcessWatcher();
        Logs = new LogWatcher((path, fault) => Reports.Note(NoteLevel.Warning, "LogNotWatched", path, fault));
    }

    public ProcessRuntimeOptions Options { get; }
    public PodPolicy Policy { get; }
    public AppArmor AppArmor { get; }

    /// <summary>The real path of the folder that holds the pods' folders.</summary>
    public string Root { get; }

    /// <summary>What isolated pods do not see of the machine's files.</summary>
    public ImmutableArray<string> Hidden { get; }

    /// <summary>Null where the machine has no control groups that we may use.</summary>
    public CgroupTree? Groups { get; }

    /// <summary>Whether pods are isolated by namespaces.</summary>
    public bool Isolates { get; }

    public PodAddresses Addresses { get; }
    public ProcessWatcher Watcher { get; }
    public LogWatcher Logs { get; }
    public RuntimeNews Reports { get; }
    public ConcurrentDictionary<PodRun, ProcessPod> Pods { get; } = new();

    /// <summary>These have only their folders: no address, sandbox or process.</summary>
    public ConcurrentDictionary<PodRun, ProcessPod> Suspended { get; } = new();

    /// <summary>
    /// What a start waits for is the kernel and small programs: more of them at once make none earlier, and hold a thread each.
    /// </summary>
    public SemaphoreSlim Turns { get; } = new(2 * Environment.ProcessorCount);

    /// <summary>Held while the directory of a pod is deleted.</summary>
    public SemaphoreSlim DeletionTurn { get; } = new(1);

    public LeftoverCheck Leftovers { get; } = new();

    /// <exception cref="StartError">It was uninstalled while isolated pods ran.</exception>
    public string Runc => Options.Runc ?? throw new StartError(StartError.NotFound, "this isolated pod needs `runc`; install runc");

    /// <summary>Pods of an earlier run keep the mode that they were started in, which the node's label does not show.</summary>
    public void ReportPlainPods()
    {
        if (!Isolates) return;
        lock (Pods) // or an older list could be reported last
        {
            var plain = Pods.Values.Where(pod => pod.Sandbox is null && !pod.Folder.Rests)
                .Select(pod => $"{pod.Launch.Namespace}/{pod.Launch.Name}").Order(StringComparer.Ordinal).ToList();
            Options.SetCondition?.Invoke(new NodeCondition("ProcessIsolation", "False", "PlainPodsRemain", plain.Count == 0 ? ""
                : $"new process pods are isolated, but these run without isolation until they are deleted: {string.Join(", ", plain)}"));
        }
    }

    /// <returns>False if plain pods will do instead.</returns>
    bool CheckIsolation()
    {
        var support = Root.AsSpan().ContainsAny(":,\\\"")
            ? IsolationSupport.Failed($"isolating pods needs a directory without `:`, `,`, `\\` and quotes in its path; {Root} has one")
            : Hidden.Select(VolumeCalls.RealPath).Contains("/")
            ? IsolationSupport.Failed("isolating pods needs a data directory other than /")
            : Options.SelfTest(Options.Runc);
        if (support.Problem is { } problem)
        {
            if (IsolationTools.IsRequired(Options.Isolation, Options.Runc))
                throw new PlatformNotSupportedException($"{problem}. {support.Advice}");
            Reports.Note(NoteLevel.Warning, "PodsNotIsolated", RuntimeNames.Process, $"{problem}; process pods run as plain processes");
            return false;
        }
        if (support.LimitsProblem is { } limits)
        {
            Reports.Note(NoteLevel.Warning, "CgroupControllerMissing", RuntimeNames.Process, limits);
            Options.SetCondition?.Invoke(new NodeCondition("ProcessLimits", "False", "CgroupControllerMissing", limits));
        }
        return true;
    }

    /// <summary>The group of one container; null for one of a plain pod.</summary>
    public Cgroup? GroupOf(ProcessPod pod, string container) =>
        pod.Sandbox is null ? null : Groups!.Group($"{Path.GetFileName(pod.Folder.Path)}/{container}");

    /// <summary>The pods themselves go on.</summary>
    public void Dispose()
    {
        foreach (var pod in Pods.Values) pod.HostPorts?.Dispose();
        if (Pods.IsEmpty) Groups?.RemoveEmpty();
        Watcher.Dispose();
        Logs.Dispose();
    }
}
