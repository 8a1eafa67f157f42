using Gossip.Node.Workloads;

namespace Gossip;

/// <summary>How the cluster keeps a workload. It is part of what the code declares: the last deployed counts.</summary>
public class WorkloadOptions
{
    /// <summary>What follows when its code ends by itself.</summary>
    public RestartPolicy RestartPolicy { get => ChosenRestartPolicy ?? default; set => ChosenRestartPolicy = value; }

    /// <summary>Null unless the app has set it.</summary>
    internal RestartPolicy? ChosenRestartPolicy { get; private set; }

    /// <summary>
    /// How long a copy may take to end once its token is cancelled; then it is given up, which is logged. At most a day, in whole seconds.
    /// </summary>
    public TimeSpan StopWithin { get; set; } = TimeSpan.FromSeconds(30);

    /// <summary>
    /// How long a run may take, at most 45 days. Then its token is cancelled, and it has failed. Default: null, for no limit.
    /// Only for code of the app, not for a container or a process.
    /// </summary>
    public TimeSpan? Timeout { get; set; }

    /// <summary>Whether its copies go to the hosts with the fewest of them before anything else counts, and move when hosts come.</summary>
    public bool Spread { get => ChosenSpread ?? true; set => ChosenSpread = value; }

    /// <summary>Null unless the app has set it.</summary>
    internal bool? ChosenSpread { get; private set; }

    /// <summary>Labels of the Deployment and of its pods, beside <c>app</c>. To change them starts every copy anew.</summary>
    public IDictionary<string, string> Labels { get; } = new SortedDictionary<string, string>(StringComparer.Ordinal);

    internal Placement Placement { get; } = new();

    /// <summary>
    /// Reserves resources for each replica, out of its host's <see cref="GossipOptions.Resources"/>. A replica waits while no host has
    /// that much free. It is not a limit on what the replica uses.
    /// </summary>
    /// <param name="cpu">Cores, such as <c>2</c> or <c>500m</c>.</param>
    /// <param name="memory">Bytes, such as <c>256Mi</c> or <c>1G</c>.</param>
    public virtual WorkloadOptions Requests(string? cpu = null, string? memory = null)
    {
        Placement.Requests.Set(cpu, memory);
        return this;
    }

    /// <summary>Runs only on hosts that have this label in <see cref="GossipOptions.Labels"/>. Every call must be satisfied.</summary>
    /// <param name="values">The label must have one of these; with none, any value will do.</param>
    public virtual WorkloadOptions OnHostsWith(string label, params string[] values)
    {
        Placement.Required.Add(new HostLabel(label, [.. values ?? [null!]]));
        return this;
    }

    /// <summary>
    /// Prefers hosts that have this label, and runs elsewhere if it must. <see cref="Spread"/> comes first, unless it is turned off.
    /// </summary>
    /// <param name="values">The label should have one of these; with none, any value will do.</param>
    public virtual WorkloadOptions PreferHostsWith(string label, params string[] values)
    {
        Placement.Preferred.Add(new HostLabel(label, [.. values ?? [null!]]));
        return this;
    }

    /// <summary>Starts replicas only on hosts that run the other workload. They stay if it moves. Call this at most once.</summary>
    public virtual WorkloadOptions NextTo(string workload)
    {
        Placement.NextTo.Add(workload ?? "");
        return this;
    }

    /// <summary>Never shares a host with the other workload. With its own name, a host runs at most one replica.</summary>
    public virtual WorkloadOptions ApartFrom(string workload)
    {
        Placement.ApartFrom.Add(workload ?? "");
        return this;
    }
}
