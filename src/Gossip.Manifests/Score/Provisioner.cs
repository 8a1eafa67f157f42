using System.Text.Json.Nodes;
using Gossip.Kubernetes.Manifests;

namespace Gossip.Formats.Score;

/// <summary>Makes one instance for each distinct resource, when it is first asked for.</summary>
sealed class Provisioner(ComponentCatalog catalog, Neighbours neighbours, ConvertContext context)
{
    /// <summary>Of one conversion.</summary>
    public const int MaxInstances = 1_000;

    /// <summary>Of resources that need or read each other.</summary>
    public const int MaxChain = 16;

    readonly Dictionary<string, Instance?> instances = [];
    readonly Dictionary<Workload, Scope> scopes = [];
    readonly List<Resource> chain = [];
    readonly HashSet<Resource> checkedNeeds = [];
    readonly HashSet<Instance> used = [];
    readonly ExpansionBudget budget = context.Budget;
    readonly ComponentRights rights = new(context);

    /// <summary>Counts the reads of outputs that a user of the namespace may have chosen.</summary>
    int userReads;

    readonly JsonObject variables = new(context.Environment.Where(variable => !SecretText.IsIn(variable.Value))
        .Select(variable => KeyValuePair.Create(variable.Key, (JsonNode?)variable.Value)));

    public Scope ScopeOf(Workload workload)
    {
        if (scopes.TryGetValue(workload, out var known)) return known;
        var values = new JsonObject { ["metadata"] = workload.Root["metadata"].Value!.DeepClone() };
        return scopes[workload] = new Scope(
            values, workload.Resources,
            each => each.Type == Resource.Environment ? variables : OutputsOf(Provide(each, workload.Name, null)), budget);
    }

    /// <summary>Without those that have an error.</summary>
    public Use[] UsesOf(Workload workload)
    {
        foreach (var resource in workload.Resources.Where(each => each is { Type: Resource.Environment, HasParams: true }))
            resource.Params.Warn("has no effect: an environment has no inputs");
        return Provide(workload.Resources.Where(each => each.Type != Resource.Environment), workload.Name, null);
    }

    /// <summary>Each further workload gets copies of a shared instance.</summary>
    public void AddUser(Instance instance, Workload workload)
    {
        if (used.Add(instance)) return;
        JsonNode?[] copied = [.. instance.Objects, instance.Outputs, instance.Params.Params];
        budget.Spend(copied.Sum(ExpansionBudget.SizeOf) + instance.Component.Text.Length, workload.Root["resources"]);
    }

    JsonObject? OutputsOf(Instance? instance)
    {
        if (instance is { Author: not Author.Trusted }) userReads++;
        return instance?.Outputs;
    }

    Use[] Provide(IEnumerable<Resource> resources, string workload, Scope? parent) =>
        [.. resources.Select(each => Provide(each, workload, parent) is { } instance ? new Use(each, instance) : null).OfType<Use>()];

    /// <param name="parent">Of the instance that needs the resource; null if a workload does.</param>
    Instance? Provide(Resource resource, string workload, Scope? parent)
    {
        if (chain.FindIndex(each => each.Uid == resource.Uid) is >= 0 and var start)
        {
            var cycle = string.Join(" -> ", chain.Skip(start).Append(resource).Select(each => each.Name));
            chain[^1].Field.Error($"resources read each other's outputs in a cycle ({cycle}): remove one of the placeholders");
            return null;
        }
        var isNew = !instances.TryGetValue(resource.Uid, out var instance);
        if (chain.Count == MaxChain || isNew && instances.Count >= MaxInstances)
        {
            resource.Field.Error($"is over the limit of {MaxInstances} instances, or of {MaxChain} that depend on each other in a chain");
            return null;
        }
        chain.Add(resource);
        if (isNew)
            instances[resource.Uid] = instance = FindComponent(resource) is { } component
                ? Create(resource, component, workload, parent)
                : null;
        else if (instance is not null && parent is not null && resource is { HasId: true, HasParams: true } && checkedNeeds.Add(resource)
            && !JsonNode.DeepEquals(new InputBinder(instance.Component, neighbours).Read(resource.Params, parent), instance.Params.Params))
            resource.Params.Error(Neighbours.Conflict(resource, instance.Params.Workload));
        chain.RemoveAt(chain.Count - 1);
        return instance;
    }

    Component? FindComponent(Resource resource)
    {
        var component = catalog.Find(resource);
        if ((component is null ? catalog.WhyNotFound(resource) : catalog.CycleIn(component)) is { } problem)
        {
            resource.Field["type"].Error(problem);
            return null;
        }
        if (component!.Origin == Origin.Deleted)
            resource.Field["type"].Warn(
                $"the component {component.Name} was deleted, so the workload's own copy is used: publish it again");
        if (resource.Class != Resource.DefaultClass && component.Class.Length == 0)
            resource.Field["class"].Warn($"has no component of its own, so the general {component.Name} is used");
        return component;
    }

    Instance? Create(Resource resource, Component component, string workload, Scope? parent)
    {
        var (binder, errors, readsBefore) = (new InputBinder(component, neighbours), context.Diagnostics.Errors.Count, userReads);
        List<GivenParams> given = [.. from each in neighbours.Declarations(resource.Uid)
                                      where each.Resource.HasParams
                                      let read = binder.Read(each.Resource.Params, ScopeOf(each.Workload))
                                      select new GivenParams(each.Workload.Name, read, each.Resource.Params)];
        if (parent is not null && resource.HasParams) given.Add(new(workload, binder.Read(resource.Params, parent), resource.Params));
        if (neighbours.ChooseParams(resource, workload, given) is not { } chosen) return null;

        var (values, needs) = (ValuesOf(resource, component, chosen.Workload), Resource.AllOf(component.Spec["resources"], resource.Id));
        // Params and the name of their workload may come from an inventory. Needs inherit that name.
        var isStored = chosen.At is null && (given.Count == 0 && chosen.Params!.Count > 0
            || chosen.Workload != workload && (needs.Length > 0 || component.Text.Contains("${workload.", StringComparison.Ordinal)));
        var author = !rights.IsTrusted(component) || parent?.Author == Author.User ? Author.User
            : isStored || userReads > readsBefore || parent?.Author == Author.UserValues ? Author.UserValues
            : Author.Trusted;
        Scope scope = null!;
        scope = new Scope(values, needs, need => OutputsOf(Provide(need, chosen.Workload, scope)), budget) { Author = author };
        values["inputs"] = binder.Complete(chosen, chosen.At ?? resource.Params, scope);
        if (context.Diagnostics.Errors.Count > errors) return null;
        budget.Spend(ExpansionBudget.SizeOf(component.Root.Value), resource.Field);

        var uses = Provide(needs, chosen.Workload, scope);
        string[] awaited = [.. uses.SelectMany(use => use.Instance.Services).Distinct()];
        budget.Spend(awaited.Sum(service => service.Length) * (1L + component.Spec["objects"].Children.Count()), resource.Field);
        var renderer = new ComponentRenderer(component, resource.InstanceName, scope);
        var (objects, outputs) = (renderer.Objects(awaited), renderer.Outputs());
        if (author == Author.Trusted && userReads > readsBefore) author = Author.UserValues;
        rights.Check(component, author, objects, resource.Field["type"]);
        return new Instance
        {
            Uid = resource.Uid,
            Name = resource.InstanceName,
            Component = component,
            Params = chosen,
            Needs = uses,
            Author = author,
            Outputs = outputs,
            Objects = objects,
            Services = [.. renderer.Services(objects).Union(awaited)],
            Ports = binder.Ports,
        };
    }

    JsonObject ValuesOf(Resource resource, Component component, string workload) => new()
    {
        ["instance"] = new JsonObject
        {
            ["name"] = resource.InstanceName,
            ["namespace"] = context.Namespace,
            ["id"] = resource.Id,
            ["resource"] = resource.Id.Split('.')[^1],
        },
        ["workload"] = new JsonObject { ["name"] = workload },
        ["secrets"] =
            new JsonObject(component.Secrets.Select(key => KeyValuePair.Create(key, (JsonNode?)SecretText.Of(resource.InstanceName, key)))),
    };
}
