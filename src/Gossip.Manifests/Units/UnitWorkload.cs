using System.Text.Json.Nodes;
using Gossip.Core.Primitives;
using Gossip.Core.Tables.Claims;
using Gossip.Core.Templates;

namespace Gossip.Formats.Units;

/// <summary>The Deployment, DaemonSet, Job or CronJob of a service and its timer.</summary>
sealed class UnitWorkload
{
    public const string DescriptionKey = "kubernetes.io/description", DocumentationKey = "gossip.dev/documentation";

    /// <summary>Linux takes no longer argument, and the runner passes a unit's arguments on as one.</summary>
    const int MaxArguments = 32 << 10;

    readonly Unit service;
    readonly Unit? timer;
    readonly JsonObject? policy, claim;
    readonly UnitPod pod;
    readonly string zone;

    /// <param name="isKnown">Whether a unit is applied, now or earlier.</param>
    /// <param name="zone">For the timer's times that name none.</param>
    public UnitWorkload(Unit service, Unit? timer, string @namespace, Func<UnitName, bool> isKnown, string zone)
    {
        this.zone = timer is null ? UnitTimer.Utc : zone;
        (this.service, this.timer) = (service, timer);
        Unit[] parts = timer is null ? [service] : [service, timer];
        var global = parts.Where(part => part.IsTrue("Global")).ToArray().FirstOrDefault();
        if (timer is not null) global?.Error(global.Last("Global"), "is not supported with a timer, which starts one Job for the cluster");
        pod = new UnitPod(service.Name);
        var lifecycle = new ServiceLifecycle(parts, global is not null);
        Links = UnitLinks.Read(parts, isKnown);
        UnitConditions.ApplyTo(pod, parts);
        lifecycle.ApplyTo(pod);
        new ServiceProcess(service, pod).Apply();
        new ServiceSandbox(service, pod).Apply();
        var files = new ServiceFiles(service, pod);
        files.Apply();
        var required = RequiredMounts.ApplyTo(pod, parts);
        var data = global is null ? UnitState.DataAmong([.. files.Written, .. required]) : [];
        if (data.Length > 0) claim = UnitState.Pin(pod, service.Name, data);
        policy = ServiceNetwork.ApplyTo(pod, service);
        new FleetPlacement(parts, Links, pod).Apply(global is not null);
        UnitLinks.ApplyTo(pod, Links);
        var template = pod.ToTemplate();
        if (pod.Container["args"]!.AsArray().Sum(word => word!.GetValue<string>().Length + 3) > MaxArguments)
            service.Error(null, $"has commands of more than {MaxArguments >> 10} KiB in all: move its scripts to files");
        Root = lifecycle.IsJob ? Batch(template) : LongRunning(template, global is not null);
        Describe(DescriptionKey, service.Last("Description") is { } last ? [last] : []);
        Describe(DocumentationKey, service.All("Documentation"));
        Record = new AppliedUnit(
            new ObjectName(Root["kind"]!.GetValue<string>(), @namespace, service.Name.ObjectName), service.Name, service.Text, timer?.Name,
            timer?.Text ?? "", UnitLinks.TargetsOf(Links, UnitLinks.After, UnitLinks.BindsTo, UnitLinks.MachineOf),
            lifecycle.Restarts.Clean)
        {
            Data = data,
            Zone = this.zone,
        };
    }

    public JsonObject Root { get; }

    public List<UnitLink> Links { get; }

    public AppliedUnit Record { get; private set; }

    /// <summary>A unit that chooses its machine itself means that machine's files.</summary>
    public void StartBeside(string[] claims)
    {
        var choosesMachine = pod.Spec["affinity"] is not null || pod.Annotations.ContainsKey(PodRelations.ConflictsKey);
        if (claims.Length == 0 || claim is null || choosesMachine) return;
        pod.Annotations[ClaimBook.CompanionsAnnotation] = string.Join(',', claims);
        Record = Record with { Companions = claims };
    }

    public Application ToApplication()
    {
        var application = new Application(FileFormats.Unit, Record.Workload.Name, Record.Workload.Namespace);
        if (claim is not null) application.Add(claim, service.Files[0].Path, new(1, 1));
        // The validation reads numbers as parsed JSON has them, whatever their width.
        application.Add(JsonNode.Parse(Root.ToJsonString())!.AsObject(), service.Files[0].Path, new(1, 1));
        if (policy is not null) application.Add(policy, service.Files[0].Path, new(1, 1));
        Record.WriteTo(application.Record);
        return application;
    }

    JsonObject LongRunning(JsonObject template, bool isGlobal)
    {
        var root = New("apps/v1", isGlobal ? "DaemonSet" : "Deployment");
        var spec = UnitPod.At(root, "spec");
        UnitPod.At(spec, "selector", "matchLabels")[PodRelations.UnitLabel] = service.Name.ObjectName;
        if (!isGlobal) UnitPod.At(spec, "strategy")["type"] = "Recreate";
        spec["template"] = template;
        return root;
    }

    JsonObject Batch(JsonObject template)
    {
        var root = New("batch/v1", timer is null ? "Job" : "CronJob");
        if (timer is not null) UnitTimer.ApplyTo(root, timer, zone);
        var spec = timer is null ? UnitPod.At(root, "spec") : UnitPod.At(root, "spec", "jobTemplate", "spec");
        (spec["backoffLimit"], spec["template"]) = (0, template);
        return root;
    }

    JsonObject New(string apiVersion, string kind) => ObjectMeta.New(apiVersion, kind, service.Name.ObjectName)
        .WithLabel(PodRelations.UnitLabel, service.Name.ObjectName).WithAnnotation(PodRelations.UnitNameKey, service.Name.ToString());

    void Describe(string annotation, List<UnitEntry> entries)
    {
        // Text for people may keep a specifier that only a machine could expand.
        var texts = entries.Select(entry => Specifiers.Expand(entry.Value, service.Name, forRunner: false, out _) ?? entry.Value);
        if (entries.Count > 0) Root.WithAnnotation(annotation, string.Join(' ', texts));
    }
}
