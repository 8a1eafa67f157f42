using System.Text;
using System.Text.Json.Nodes;
using Gossip.Core.Pods.Configuration;

namespace Gossip.Formats.Score;

/// <summary>Makes the application of one workload: the objects of its instances, then its own.</summary>
sealed class WorkloadConverter
{
    const string SelectorLabel = "gossip.dev/score-workload";

    /// <summary>Leaves room in the inventory's ConfigMap for the list of objects.</summary>
    const int MaxRecordBytes = 700 << 10;

    readonly Workload workload;
    readonly ConvertContext context;
    readonly Scope scope;
    readonly List<Instance> instances;

    public WorkloadConverter(Workload workload, Provisioner provisioner, ConvertContext context)
    {
        (this.workload, this.context, scope, Uses) = (workload, context, provisioner.ScopeOf(workload), provisioner.UsesOf(workload));
        instances = Instance.Closure(Uses);
        foreach (var instance in instances) provisioner.AddUser(instance, workload);
        Record = Remember();
    }

    public Use[] Uses { get; }

    public WorkloadRecord Record { get; }

    public Application Convert()
    {
        var application = new Application(FileFormats.Score, workload.Name, context.Namespace)
        {
            HasUserContent = instances.Exists(instance => instance.Author == Author.User),
        };
        var objects = Uses.SelectMany(use => Instance.Closure([use]), (use, instance) => (use.Resource.Field, instance))
            .DistinctBy(each => each.instance).SelectMany(each => each.instance.Objects, (each, root) => (each.Field, root));
        // Passwords come first. A node without a majority fails there, before it has made a claim that would compete with the other side's.
        foreach (var (at, root) in objects.OrderBy(each => each.root.Annotation(ObjectMeta.Generate).Length == 0))
            Add(root.DeepClone(), at);
        var mounts = new PodMounts(workload, scope, context.Files, context.Budget);
        var deployment = Deployment(mounts);
        if (mounts.ConfigMap is { } files) Add(files, workload.Root["containers"]);
        if (workload.Ports.Count > 0) Add(Service(), workload.Root["service"]);
        Add(deployment, workload.Root["containers"]);
        var extras = workload.Root["metadata"].Children.Where(key => key.Name is not ("name" or "annotations"));
        foreach (var unread in extras.Where(key => !scope.HasRead(key.Name)))
            unread.Warn(unread.Name == "namespace" ? "has no effect: use --namespace" : "has no effect, because no placeholder reads it");
        Record.WriteTo(application.Record);
        if (application.Record.Values.Sum(Encoding.UTF8.GetByteCount) > MaxRecordBytes)
            workload.Root["resources"].Error($"has components and params of more than {MaxRecordBytes >> 10} KiB: split the workload");
        return application;

        void Add(JsonNode root, Field at) => application.Add(root.AsObject(), at.Document.File.Path, at.At);
    }

    JsonObject Deployment(PodMounts mounts)
    {
        var template = new JsonObject().WithLabel(SelectorLabel, workload.Name).WithLabel("app.kubernetes.io/name", workload.Name);
        foreach (var annotation in workload.Root["metadata"]["annotations"].Sorted)
        {
            if (annotation.Name.Split('/') is ["compose.score.dev" or "k8s.score.dev", _])
                annotation.Warn("has no effect: it is for another implementation of Score");
            else template.WithAnnotation(annotation.Name, annotation.Text);
        }
        template["spec"] = new PodContainers(scope, mounts, context, workload.Name).Convert(workload.Root["containers"]);
        if (mounts.Joined.Count > 0) template.WithAnnotation(FilesResolver.JoinAnnotation, string.Join(',', mounts.Joined));
        var secrets = instances.SelectMany(instance => instance.Objects).Where(PodTemplates.HasSecretContent);
        PodTemplates.Annotate(template, Record.WaitsFor, mounts.ConfigMap is { } files ? secrets.Append(files) : secrets);
        var root = ObjectMeta.New("apps/v1", "Deployment", workload.Name);
        var spec = root["spec"] =
            new JsonObject { ["selector"] = new JsonObject { ["matchLabels"] = Selector() }, ["template"] = template };
        // The old and the new pod must not write to one volume at the same time.
        if (mounts.HasClaim) spec["strategy"] = new JsonObject { ["type"] = "Recreate" };
        return root;
    }

    JsonObject Service()
    {
        var ports = workload.Root["service"]["ports"].Sorted.Select(port => new JsonObject(
            port.Sorted.Where(key => key.Exists).Select(key => KeyValuePair.Create(key.Name, key.Value?.DeepClone()))
                .Prepend(new("name", port.Name))));
        var root = ObjectMeta.New("v1", "Service", workload.Name);
        root["spec"] = new JsonObject { ["selector"] = Selector(), ["ports"] = new JsonArray([.. ports]) };
        return root;
    }

    JsonObject Selector() => new() { [SelectorLabel] = workload.Name };

    WorkloadRecord Remember()
    {
        var declared = Uses.Concat(instances.SelectMany(instance => instance.Needs).Where(need => need.Resource.HasId))
            .ToLookup(use => use.Instance, use => use.Resource);
        var records = instances.Select(each => new InstanceRecord(
            each.Uid, each.Name, each.Component.Name, each.Component.Namespace, each.Component.Checksum, ObjectMeta.HashOf(each.Outputs),
            each.Params.Workload, declared[each].Any(resource => resource.HasParams), MayStoreParams(each) ? each.Params.Params : null));
        var ports = instances.SelectMany(instance => instance.Ports).Prepend(new(workload.Name, workload.Ports))
            .DistinctBy(each => each.Key);
        var published = instances.Select(instance => instance.Component).Where(each => each.Origin != Origin.BuiltIn)
            .DistinctBy(each => each.Name);
        return new WorkloadRecord(
            workload.Name, context.Namespace, ports.ToDictionary(), [.. Uses.SelectMany(use => use.Instance.Services).Distinct()],
            [.. records], published.ToDictionary(each => each.Name, each => each.Text));

        // Only a shared instance needs them stored, and those that end up in a Secret must not be in a ConfigMap too.
        bool MayStoreParams(Instance instance) => instance.Params.Params!.Count == 0 || declared[instance].Any(resource => resource.HasId)
            && !Instance.Closure(instance.Needs).Append(instance).SelectMany(each => each.Objects).Any(PodTemplates.HasSecretContent);
    }
}
