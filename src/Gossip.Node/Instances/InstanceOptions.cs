using System.Diagnostics.CodeAnalysis;
using Gossip.Node.Scheduling;
using Microsoft.Extensions.DependencyInjection;

namespace Gossip;

/// <summary>How and where the instances of a name run.</summary>
[SuppressMessage("ApiDesign", "RS0026", Justification = "The rules differ in their number of parameters.")]
public sealed class InstanceOptions
{
    /// <summary>
    /// Each instance runs only while its host holds a lock on it, and gets a fencing token and durable state. In a partition, only the
    /// side with a majority of the voters then runs instances.
    /// </summary>
    public bool Exclusive { get; set; }

    /// <summary>
    /// An instance falls asleep when it has had no request by key for this long, and the next one starts it. It is rounded up to whole
    /// seconds, and at most 30 days. Default: null, for never.
    /// </summary>
    public TimeSpan? IdleTimeout { get; set; }

    /// <summary>
    /// Requests wait until the code calls <see cref="InstanceContext.SetReady"/>. By default they wait only for its first <c>await</c>.
    /// </summary>
    public bool WaitForReady { get; set; }

    /// <summary>
    /// Running instances may move to even out the hosts, as after one was added. Each stops before it starts elsewhere, and loses what
    /// it has in memory. Default: false.
    /// </summary>
    public bool Rebalance { get; set; }

    /// <summary>
    /// How long a run may take to end once its token is cancelled, at most a day. Then it is abandoned. Before the token is cancelled,
    /// its requests get half this time to finish, but at most 30 s. Default: 30 s.
    /// </summary>
    public TimeSpan StopWithin { get => Workload.StopWithin; set => Workload.StopWithin = value; }

    /// <inheritdoc cref="ShardOptions.Timeout"/>
    public TimeSpan? Timeout { get => Workload.Timeout; set => Workload.Timeout = value; }

    internal WorkloadOptions Workload { get; } = new() { Spread = false };

    internal BidRules Bids { get; } = new();

    /// <summary>Reserves resources for each instance that is awake. It waits while no host has that much free.</summary>
    /// <param name="cpu">Cores, such as <c>2</c> or <c>500m</c>.</param>
    /// <param name="memory">Bytes, such as <c>256Mi</c> or <c>1G</c>.</param>
    public InstanceOptions Requests(string? cpu = null, string? memory = null)
    {
        Workload.Requests(cpu, memory);
        return this;
    }

    /// <inheritdoc cref="WorkloadOptions.OnHostsWith"/>
    public InstanceOptions OnHostsWith(string label, params string[] values)
    {
        Workload.OnHostsWith(label, values);
        return this;
    }

    /// <summary>Adds a rule, which each host with free capacity runs when an instance starts or wakes. The highest sum wins.</summary>
    /// <param name="rule">Gets the instance's key. Returns any <see cref="int"/>, or <see cref="Gossip.Bid.Decline"/>.</param>
    public InstanceOptions Bid(Func<string, Bid> rule)
    {
        ArgumentNullException.ThrowIfNull(rule);
        Bids.All.Add((subject, _, _) => Task.FromResult(rule(subject.Key)));
        return this;
    }

    /// <inheritdoc cref="Bid(Func{string, Gossip.Bid})"/>
    /// <typeparam name="TService">A service of the app, or <see cref="IServiceProvider"/>. Each call has its own scope.</typeparam>
    public InstanceOptions Bid<TService>(Func<string, TService, Bid> rule) where TService : notnull
    {
        ArgumentNullException.ThrowIfNull(rule);
        return Bid<TService>((key, service, _) => Task.FromResult(rule(key, service)));
    }

    /// <inheritdoc cref="Bid{TService}(Func{string, TService, Gossip.Bid})"/>
    public InstanceOptions Bid<TService>(Func<string, TService, CancellationToken, Task<Bid>> rule) where TService : notnull
    {
        ArgumentNullException.ThrowIfNull(rule);
        Bids.All.Add((subject, services, cancel) => rule(subject.Key, services.GetRequiredService<TService>(), cancel));
        return this;
    }

    /// <summary>How long a host's rules may take for an instance, at most a minute. Then the host declines it. Default: 1 s.</summary>
    public InstanceOptions BidTimeout(TimeSpan timeout)
    {
        Bids.Timeout = timeout;
        return this;
    }
}
