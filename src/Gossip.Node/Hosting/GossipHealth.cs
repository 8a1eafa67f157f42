using Gossip;
using Gossip.Core.Ports;
using Gossip.Core.Queues;
using Gossip.Core.State;
using Gossip.Core.Survey;
using Gossip.Core.View;
using Gossip.Node;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace Gossip.Node
{
    /// <summary>
    /// Whether this host is a working part of the cluster. Unhealthy: its node does not run or does not answer. Degraded: it has seeds, and
    /// found nobody; or no majority of the voters exists, so that Leases and singletons wait; or it has a <see cref="HealthProblem"/>.
    /// </summary>
    /// <param name="isReadiness">Checks only whether this host should get requests.</param>
    sealed class GossipHealthCheck(GossipNode node, bool isReadiness = false) : IHealthCheck
    {
        /// <summary>A node answers within milliseconds; one that takes longer is no use to those who wait for it.</summary>
        static readonly TimeSpan AnswersWithin = TimeSpan.FromSeconds(2);

        public async Task<HealthCheckResult> CheckHealthAsync(HealthCheckContext context, CancellationToken cancel = default)
        {
            if (node.AwaitedFolder is { } folder)
                return HealthCheckResult.Degraded($"calls to Gossip wait until the old process has stopped, which still has {folder}");
            if (!node.IsRunning || node.Current is not { } running) return Bad(context, "the node is not running");
            using var patience = CancellationTokenSource.CreateLinkedTokenSource(cancel);
            patience.CancelAfter(AnswersWithin);
            try
            {
                var view = await node.LookAsync(patience.Token).ConfigureAwait(false);
                var members = view.Nodes.Count(seen => seen.Member.IsLive);
                var data = new Dictionary<string, object>(StringComparer.Ordinal)
                {
                    ["members"] = members,
                    ["pods"] = view.PodIndex.Placed.Count(pod => pod.Standing?.Node == view.Self),
                };
                if (await node.AskAsync(new ReadHealth(), patience.Token).ConfigureAwait(false) is not HealthProblems { All: var problems })
                    return Bad(context, "the node is not running");
                if (isReadiness)
                {
                    var why = WhyNotReady(running, view, members, problems)
                        ?? await WhyNoHostMayStopAsync(patience.Token).ConfigureAwait(false);
                    return why is null ? HealthCheckResult.Healthy("ready", data) : Bad(context, why);
                }
                var causes = Describe([.. problems, .. node.App.CheckHealth(), .. running.Poll?.CheckHealth() ?? [],
                    .. ProblemsOfPeers(view), .. HungDisks(view)]);
                if (view.Voters is null && (members > 1 || node.Options.HasSeeds)) causes.Insert(0, WhyNoVoters(running, view));
                if (causes.Count > 0) return HealthCheckResult.Degraded(string.Join("; ", causes), data: data);
                if (members > 1) return HealthCheckResult.Healthy($"{members} members", data);
                if (running.Seeds?.ExpectsOthers ?? node.Options.HasSeeds)
                    return HealthCheckResult.Degraded("alone: no seed responds", data: data);
                return HealthCheckResult.Healthy(node.Options.HasSeeds ? "alone, as its seeds say" : "alone, without seeds", data);
            }
            catch (OperationCanceledException) when (!cancel.IsCancellationRequested)
            {
                return Bad(context, $"the node did not respond within {AnswersWithin.TotalSeconds} s");
            }
            catch (InvalidOperationException stopped)
            {
                return Bad(context, stopped.Message);
            }
        }

        /// <summary>Every host that meets a loss of state reports it, and one remedy covers all.</summary>
        static List<string> Describe(HealthProblem[] problems) =>
        [
            .. problems.DistinctBy(problem => problem.Type == StateHealth.Lost ? problem.Type : problem.Type + problem.Message)
                .Select(problem => $"{problem.Type}: {problem.Message}"),
        ];

        static IEnumerable<HealthProblem> ProblemsOfPeers(ClusterView view) =>
            from peer in view.Nodes
            where peer.Member.IsLive && peer.Member.Id != view.Self
            from condition in ReportedConditions.Of(peer.Member.Name, view)
            where QueueHealth.IsOfWholeQueue(condition.Type) || condition.Type is StateHealth.Lost or StateLosses.Accepted
            select new HealthProblem(condition.Type, condition.Message);

        /// <summary>Such a host can neither vote nor keep a copy, though it counts as alive.</summary>
        static IEnumerable<HealthProblem> HungDisks(ClusterView view) =>
            from peer in view.Nodes
            where peer.Member is { IsLive: true, Capacity.IsDiskHung: true } && peer.Member.Id != view.Self
            select new HealthProblem("PeerDiskHung", $"the disk of {peer.Member.Name} hangs. Repair or stop that host before any other");

        string WhyNoVoters(RunningNode running, ClusterView view)
        {
            const string Cause = "the cluster has no voters yet";
            if (node.Options.ExpectedHosts > 1) return $"{Cause}: start as many hosts as ExpectedHosts says";
            var live = view.Nodes.Where(seen => seen.Member.IsLive).Select(seen => seen.Member.Address);
            var unmet = string.Join(", ", running.Seeds?.Others.Except(live) ?? []);
            var missing = unmet.Length > 0 ? $", and no host is known at {unmet}" : "";
            if (running.Poll is { Current.Text: var source })
                return $"{Cause}{missing}. They are chosen once all hosts in {source} have met: start them, or remove those that are gone";
            return $"{Cause}{missing}. They are chosen once every host has met most of its seeds. "
                + "If a seed is a load balancer, or the hosts use Discover, set ExpectedHosts";
        }

        string? WhyNotReady(RunningNode running, ClusterView view, int members, IReadOnlyList<HealthProblem> problems)
        {
            // A lone host that has a voter list founded the cluster, or outlived its peers.
            if (members <= 1 && view.Voters is null) return "this host has not joined a cluster yet: check Seeds and the network";
            if (view.Voters is null && VoterWork.Of(node.Options) is not null) return WhyNoVoters(running, view);
            if (!node.IsSynced) return "this host has not caught up with its peers yet";
            return problems.FirstOrDefault(problem => problem.FailsReadiness)?.Message;
        }

        async Task<string?> WhyNoHostMayStopAsync(CancellationToken cancel) =>
            await node.AskAsync(new CheckReadiness(), cancel).ConfigureAwait(false) switch
            {
                Readiness { WaitsFor: { } cause } => $"no host may stop yet: {cause}",
                Readiness => null,
                _ => "the node is not running",
            };

        static HealthCheckResult Bad(HealthCheckContext context, string why) => new(context.Registration.FailureStatus, why);
    }
}

namespace Microsoft.Extensions.DependencyInjection
{
    /// <summary>Adds Gossip's health check to an app's.</summary>
    public static class GossipHealth
    {
        /// <summary>
        /// Adds the check <c>gossip</c>: unhealthy while the node does not run or answer, degraded while it has seeds and is alone,
        /// while no majority of the voters exists, or while it has a problem such as a full disk.
        /// </summary>
        public static IHealthChecksBuilder AddGossip(this IHealthChecksBuilder checks, IEnumerable<string>? tags = null) =>
            checks.Add(
                new HealthCheckRegistration("gossip", provider =>
                    new GossipHealthCheck(provider.GetRequiredService<GossipNode>()), null, tags));

        /// <summary>
        /// Adds the check <c>gossip-ready</c>, for load balancers and deployments. It is unhealthy until the host has joined or founded
        /// its cluster and another host could stop without a loss, and while its own network drops streams or large packets.
        /// </summary>
        public static IHealthChecksBuilder AddGossipReadiness(this IHealthChecksBuilder checks, IEnumerable<string>? tags = null)
        {
            checks.Services.Configure<GossipOptions>(options => options.HasReadinessCheck = true);
            return checks.Add(
                new HealthCheckRegistration("gossip-ready", provider =>
                    new GossipHealthCheck(provider.GetRequiredService<GossipNode>(), isReadiness: true), null, tags));
        }
    }
}
