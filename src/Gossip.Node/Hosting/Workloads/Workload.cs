using Gossip.Core.Ports;
using Gossip.Node.Instances;

namespace Gossip.Node.Workloads;

/// <summary>What runs a workload that is not code of the app.</summary>
/// <param name="Image">Null for a process.</param>
sealed record ExternalProgram(string RuntimeClass, string? Image, Func<RuntimeFacts, IPodRuntime?> DefaultRuntime);

/// <summary>A workload as the host app registered it.</summary>
/// <param name="Run">Null for a container or a process.</param>
sealed record Workload(string Name, int Copies, WorkloadOptions Options, Func<WorkloadContext, CancellationToken, Task>? Run)
{
    /// <summary>One replica on each host, whatever <see cref="Copies"/> says.</summary>
    public bool IsOnEveryHost { get; init; }

    /// <summary>Null for code of the app. If it is set, the options are <see cref="ContainerOptions"/>.</summary>
    public ExternalProgram? Program { get; init; }

    /// <summary>If it is set, the workload's pods are instances, and run this in place of <see cref="Run"/>.</summary>
    public InstanceHandler? Instances { get; init; }

    /// <summary>How node metadata and the image of its pods name it.</summary>
    public string Id => Instances is null ? Name : InstanceHandler.IdOf(Name);
}

/// <summary>A host app's workloads.</summary>
sealed class WorkloadSet(IEnumerable<Workload> workloads)
{
    readonly Dictionary<string, Workload> byName = workloads.ToDictionary(workload => workload.Id, StringComparer.Ordinal);

    public IReadOnlyCollection<Workload> All => byName.Values;

    /// <summary>Null unless it is code of the app.</summary>
    public Workload? Find(string name) => byName.GetValueOrDefault(name) is { Program: null } workload ? workload : null;
}
