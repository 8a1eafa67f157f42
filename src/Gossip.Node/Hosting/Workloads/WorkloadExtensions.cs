using System.ComponentModel;
using System.Diagnostics.CodeAnalysis;
using Gossip.Core.Ports;
using Gossip.Node;
using Gossip.Node.Workloads;

namespace Gossip;

/// <summary>Declares more kinds of workloads.</summary>
[SuppressMessage("ApiDesign", "RS0026", Justification = "T cannot be inferred, so no call fits both overloads.")]
public static class WorkloadExtensions
{
    /// <summary>
    /// Runs one replica of a delegate on every host that registers this name, including hosts that join later. It shares its names with
    /// workloads, and its <see cref="WorkloadContext.Ordinal"/> is 0.
    /// </summary>
    /// <param name="name">A DNS label.</param>
    /// <param name="run">As <see cref="IWorkload.RunAsync"/>.</param>
    /// <param name="configure">With <see cref="RestartPolicy.OnFailure"/>, it runs once each time a host starts.</param>
    public static GossipOptions AddOnEveryHost(
        this GossipOptions gossip, string name, Func<WorkloadContext, CancellationToken, Task> run,
        Action<WorkloadOptions>? configure = null)
    {
        ArgumentNullException.ThrowIfNull(run);
        var options = new WorkloadOptions();
        configure?.Invoke(options);
        gossip.Workloads[name] = new Workload(name, 1, options, run) { IsOnEveryHost = true };
        return gossip;
    }

    /// <summary>Runs one instance of a class on every host that registers this name, in a dependency injection scope.</summary>
    /// <param name="name">A DNS label; null for the class's name in kebab case.</param>
    public static GossipOptions AddOnEveryHost<[DynamicallyAccessedMembers(DynamicallyAccessedMemberTypes.PublicConstructors)] T>(
        this GossipOptions gossip, string? name = null, Action<WorkloadOptions>? configure = null) where T : class, IWorkload =>
        gossip.AddOnEveryHost(name ?? MachineFacts.ToLabel(GossipOptions.NameOf(typeof(T))),
            (context, stop) => HostApp.CallAsync<T>(context.Services, workload => workload.RunAsync(context, stop)), configure);

    /// <summary>What <c>AddContainer</c> and <c>AddProcess</c> of the runtime packages call.</summary>
    /// <param name="image">Null for a runtime that needs none, but a command.</param>
    /// <param name="defaultRuntime">Added to this host unless it has another runtime of the class.</param>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public static GossipOptions AddOnRuntime(
        this GossipOptions gossip, string name, int copies, string? image, ContainerOptions options, string runtimeClass,
        Func<RuntimeFacts, IPodRuntime?> defaultRuntime)
    {
        gossip.Workloads[name] = new Workload(name, copies, options, Run: null) { Program = new(runtimeClass, image, defaultRuntime) };
        return gossip;
    }
}
