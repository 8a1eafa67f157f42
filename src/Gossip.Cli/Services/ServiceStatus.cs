using System.Text.Json.Nodes;
using Gossip.Cli.Client;
using Gossip.Cli.Storage;
using Gossip.Core.View;
using Gossip.Formats;
using Gossip.Ingress.Status;
using Gossip.Kubernetes.Manifests;

namespace Gossip.Cli.Services;

/// <summary>A row of <c>gossip ps</c>.</summary>
/// <param name="Application">Empty for an object that belongs to none.</param>
/// <param name="State">One of <see cref="Replica.State"/>, or degraded (only some are ready), asleep, stopped or scheduled.</param>
/// <param name="ExitCode">Null unless it has exited.</param>
/// <param name="Message">Why a replica does not run, or else a problem of a site or a volume, or an empty text.</param>
sealed record ServiceStatus(
    string Namespace, string Application, string Service, string Kind, string State, int? ExitCode, int Ready, int Desired, int Restarts,
    string[] Nodes, string[] Pods, PublishedPort[] Ports, string[] Urls, string Message)
{
    /// <summary>The state of a service without a ready replica is the first of these that a replica has.</summary>
    static readonly string[] WorstFirst = ["restarting", "unhealthy", "pending", "starting", "exited"];

    /// <summary>Null if it has no pod yet, or the node does not say.</summary>
    public bool? SurvivesNodeLoss { get; init; }

    /// <summary>The nodes whose loss it would not survive, and why.</summary>
    public RiskInfo[] Risks { get; set; } = [];

    public ServiceVolume[] Volumes { get; set; } = [];

    /// <param name="namespace">Null for all that the user may read.</param>
    public static async Task<ServiceStatus[]> ListAsync(NodeClient node, string? @namespace, CancellationToken cancel)
    {
        var reader = new WorkloadReader(node);
        List<ServiceStatus> rows = [];
        foreach (var scope in @namespace is null ? await reader.ScopesAsync(cancel) : [@namespace])
        {
            Dictionary<string, JsonObject[]> objects = [];
            foreach (var kind in (string[])["Pod", .. WorkloadReader.Kinds, "Service", "Ingress"])
                objects[kind] = await reader.ListAsync(kind, scope, cancel, isRequired: kind == "Pod");
            var survival = (await SurvivalInfo.ReadAsync(node, scope, cancel))?.Items("workloads") ?? [];
            var byName = survival.ToLookup(one => (one.Text("kind"), one.Text("namespace"), one.Text("name")));
            var sites = objects["Ingress"].Length > 0 ? await SiteReport.ReadAsync(node, scope, cancel) ?? [] : [];
            // These have no row that could show their problem.
            var services = objects["Service"].Where(service => service.Below("spec", "selector") is not null)
                .Select(service => (service.Below("metadata", "namespace").AsText(), Workload.NameOf(service))).ToHashSet();
            foreach (var site in sites.Where(site => site.Problem.Length > 0 && !services.Contains((site.Namespace, site.Service))))
                Display.Output.Note($"warning: {site}");
            rows.AddRange(Of(objects, DateTimeOffset.UtcNow, sites)
                .Select(row => byName[(row.Kind, row.Namespace, row.Service)].FirstOrDefault() is { } its ? row.With(its) : row));
        }
        return [.. rows.OrderBy(row => $"{row.Namespace} {row.Application} {row.Service}", StringComparer.Ordinal)];
    }

    /// <param name="objects">By kind: pods, workloads, Services and Ingresses.</param>
    public static IEnumerable<ServiceStatus> Of(Dictionary<string, JsonObject[]> objects, DateTimeOffset now, params SiteStatus[] sites)
    {
        var pods = objects["Pod"].ToLookup(Workload.OwnerKeyOf);
        var published = new PublishedAddresses(objects["Service"], objects["Ingress"], sites);
        return from kind in WorkloadReader.Kinds.Append("Pod")
               from root in objects[kind]
               where !IsPartOfAnother(root)
               let workload = new Workload(kind, root)
               let own = kind == "Pod" ? [root] : workload.PodOwnerKeys(objects["Job"]).SelectMany(key => pods[key])
               select Of(workload, Current(workload, own), published, now);
    }

    /// <param name="survival">Its entry in <see cref="SurvivalInfo.ReadAsync"/>.</param>
    public ServiceStatus With(JsonNode survival)
    {
        var volumes = SurvivalInfo.VolumesOf(survival);
        var problems = volumes.SelectMany(volume => volume.Problems, (volume, problem) => (volume.Name, problem.Reason, problem.Message));

        // A pod stays ready while its writes hang, and for a while after its node is gone.
        var stopping = problems.FirstOrDefault(problem => problem.Reason is "WritesBlocked" or "NodeDown" or "Lost");
        var worst = stopping.Name is null ? problems.FirstOrDefault() : stopping;
        return this with
        {
            SurvivesNodeLoss = SurvivesNodeLoss ?? (bool?)survival["survivesNodeLoss"],
            Risks = [.. SurvivalInfo.RisksOf(survival), .. Risks],
            Volumes = volumes,
            State = stopping.Name is not null && State is "healthy" or "running" or "asleep" ? "degraded" : State,
            Message = Message.Length > 0 || worst.Name is null ? Message : $"volume {worst.Name}: {worst.Message}",
        };
    }

    public static bool IsPartOfAnother(JsonObject root) =>
        Replica.Objects(root.Below("metadata", "ownerReferences")).Any(owner => WorkloadReader.Kinds.Contains(owner["kind"].AsText()));

    /// <summary>Without pods that are going away. Of a Job's or CronJob's ended pods, only the last counts.</summary>
    static Replica[] Current(Workload workload, IEnumerable<JsonObject> pods)
    {
        Replica[] all = [.. pods.Select(pod => new Replica(pod)).Where(pod => !pod.IsEnding)
            .OrderBy(pod => pod.Pod.Below("metadata", "creationTimestamp").AsText(), StringComparer.Ordinal)];
        if (workload.Kind is not ("Job" or "CronJob")) return all;
        return Array.FindAll(all, pod => !pod.HasEnded) is [_, ..] active ? active : [.. all.TakeLast(1)];
    }

    static ServiceStatus Of(Workload workload, Replica[] pods, PublishedAddresses published, DateTimeOffset now)
    {
        var desired = DesiredOf(workload, pods);
        var state = StateOf(workload, pods, desired, now);
        var exitCode = state is "exited" or "scheduled"
            ? pods.Select(pod => pod.ExitCode).OrderBy(code => code == 0).FirstOrDefault()
            : null;
        var obstacle = workload.Sleep is { Reason: SleepStatus.CannotSleep } sleep ? sleep.Message : "";
        var unserved = published.SitesOf(workload).FirstOrDefault(site => site.Problem.Length > 0);
        var onlyIngress = published.SitesOf(workload).Select(site => site.OnlyNode).FirstOrDefault(name => name.Length > 0);
        if (unserved is not null) obstacle = $"{unserved}";
        return new ServiceStatus(
            workload.Namespace, workload.Root.Label(ObjectMeta.ApplicationName), workload.Name, workload.Kind, state, exitCode,
            pods.Count(pod => pod.IsReady), desired, pods.Sum(pod => pod.Restarts),
            [.. pods.Select(pod => pod.Node).Where(name => name.Length > 0).Distinct().Order(StringComparer.Ordinal)],
            [.. pods.Select(pod => pod.Name).Order(StringComparer.Ordinal)], published.PortsOf(workload, pods), published.UrlsOf(workload),
            pods.Where(pod => !pod.IsReady).Select(pod => pod.Problem).FirstOrDefault(problem => problem.Length > 0, obstacle))
        {
            SurvivesNodeLoss = onlyIngress is null ? null : false,
            Risks = onlyIngress is null ? [] : [new(onlyIngress, "OnlyIngress", "no other node serves Ingresses")],
        };
    }

    static int DesiredOf(Workload workload, Replica[] pods) => workload.Kind switch
    {
        "Pod" => 1,
        "DaemonSet" => Replica.Number(workload.Root.Below("status", "desiredNumberScheduled"), pods.Length),
        "Job" or "CronJob" => pods.Count(pod => !pod.HasEnded),
        _ => Replica.Number(workload.Root.Below("spec", "replicas"), 1),
    };

    static string StateOf(Workload workload, Replica[] pods, int desired, DateTimeOffset now)
    {
        if (workload.IsAsleep) return "asleep";
        var isActive = pods.Any(pod => !pod.HasEnded);
        if (!isActive && UnitStatus.IsStopped(workload.Root)) return "stopped";
        if (!isActive && workload.Kind == "CronJob") return "scheduled";
        if (!isActive && workload.Kind == "Job") return workload.IsFinished ? "exited" : pods.Length > 0 ? "restarting" : "pending";
        string[] states = [.. pods.Select(pod => pod.State(now))];
        var ready = pods.Count(pod => pod.IsReady);
        // During a rollout the old replicas may all be ready, while a new one keeps failing.
        if (ready > 0 && (ready < desired || states.Any(state => state is "restarting" or "unhealthy"))) return "degraded";
        if (ready > 0) return states.Contains("running") ? "running" : "healthy";
        return WorstFirst.FirstOrDefault(states.Contains, "pending");
    }
}
