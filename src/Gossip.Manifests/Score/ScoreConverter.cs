namespace Gossip.Formats.Score;

/// <summary>Converts Score workloads and components. Each is an application of its own.</summary>
static class ScoreConverter
{
    public const int MaxDocuments = 500;

    public static IReadOnlyList<Application> Convert(IReadOnlyList<YamlDocument> documents, ConvertContext context)
    {
        var diagnostics = context.Diagnostics;
        var roots = documents.Select(document => Field.RootOf(document, diagnostics)).ToArray();
        if (roots.Length > MaxDocuments)
        {
            roots[MaxDocuments].Error($"is over the limit of {MaxDocuments} workloads and components: apply them in parts");
            return [];
        }
        var components = Distinct(
            roots.Where(IsComponent).Select(root => Component.Read(root, context.Options.Namespace)), each => (each.Root, each.Namespace));
        var workloads = Distinct(roots.Where(root => !IsComponent(root)).Select(Workload.Read), each => (each.Root, ""));
        // Workloads would otherwise report an invalid component as an unknown type.
        if (components.Length < roots.Count(IsComponent)) return [];

        var applied = WorkloadRecord.AllOf(context.Applied.Where(inventory => inventory.Namespace == context.Namespace));
        var kept = context.Applied.Where(stored => !components.Any(each => (each.Name, each.Namespace) == (stored.Name, stored.Namespace)));
        Component[] all = [.. components, .. ComponentCatalog.Published(kept, diagnostics), .. ComponentCatalog.BuiltIn(diagnostics)];
        List<Application> applications = [.. components.Select(component => Publish(component, all))];
        var approvals = components.Select(each => new ComponentRights(context).ApprovalOf(each, ComponentCatalog.For(each.Namespace, all)));
        // Approvals come first, so that a user who cannot write one publishes nothing.
        applications.InsertRange(0, approvals.OfType<Application>());

        var copies = applied.Where(record => workloads.Any(each => each.Name == record.Name))
            .SelectMany(record => record.Copies(diagnostics));
        var neighbours = new Neighbours(workloads, applied);
        var provisioner = new Provisioner(ComponentCatalog.For(context.Namespace, all.Concat(copies)), neighbours, context);
        WorkloadConverter[] converters = [.. workloads.Select(workload => new WorkloadConverter(workload, provisioner, context))];
        applications.AddRange(converters.Select(converter => converter.Convert()));
        if (diagnostics.Errors.Count == 0) WorkloadChecks.Run(converters, applications, neighbours, context);
        // Half-made objects would only add errors that follow from the first.
        return diagnostics.Errors.Count == 0 ? applications : [];
    }

    static bool IsComponent(Field root) =>
        root["kind"].Text == "Component" && !root["apiVersion"].Text.StartsWith("score.", StringComparison.Ordinal);

    /// <summary>The valid ones by name, so that the order of the files does not matter.</summary>
    static T[] Distinct<T>(IEnumerable<T?> read, Func<T, (Field Root, string Namespace)> identify) where T : class
    {
        var distinct = new SortedDictionary<string, T>(StringComparer.Ordinal);
        foreach (var each in read.OfType<T>())
        {
            var (root, @namespace) = identify(each);
            var key = $"{@namespace}/{root["metadata"]["name"].Text}";
            if (!distinct.TryAdd(key, each))
                root["metadata"]["name"].Error($"is also used in {identify(distinct[key]).Root.Document.File.Path}: rename or remove one");
        }
        return [.. distinct.Values];
    }

    static Application Publish(Component component, Component[] all)
    {
        var (catalog, name) = (ComponentCatalog.For(component.Namespace, all), component.Root["metadata"]["name"]);
        if (component.Type == Resource.Environment) name.Error($"the type {Resource.Environment} cannot be replaced: choose another");
        if (all.FirstOrDefault(other => other.Name != component.Name
            && (other.Namespace, other.Type, other.Class) == (component.Namespace, component.Type, component.Class)) is { } rival)
            name.Error($"provides the same type and class as the component {rival.Name}: delete that, or set spec.class");
        if (catalog.CycleIn(component) is { } cycle) component.Spec["resources"].Error(cycle);
        foreach (var need in component.Needs.Where(need => catalog.Find(need) is null)) need.Field["type"].Warn(catalog.WhyNotFound(need));
        var application = new Application(FileFormats.Component, component.Name, component.Namespace);
        application.Record[Component.RecordKey] = component.Text;
        return application;
    }
}
