namespace Gossip.Formats.Score;

/// <summary>The components that the workloads of one namespace can use.</summary>
sealed class ComponentCatalog(IEnumerable<Component> components)
{
    const string BuiltInPrefix = "components/";

    readonly ILookup<string, Component> byType = components.OrderBy(each => each.Origin).ThenBy(each => each.Name, StringComparer.Ordinal)
        .ToLookup(each => each.Type, StringComparer.Ordinal);

    public string KnownTypes => Field.List(byType.Select(type => type.Key).Append(Resource.Environment));

    public static IEnumerable<Component> BuiltIn(Diagnostics diagnostics)
    {
        var assembly = typeof(ComponentCatalog).Assembly;
        var resources = assembly.GetManifestResourceNames().Where(name => name.StartsWith(BuiltInPrefix, StringComparison.Ordinal));
        foreach (var resource in resources)
        {
            using var reader = new StreamReader(assembly.GetManifestResourceStream(resource)!);
            var text = reader.ReadToEnd().ReplaceLineEndings("\n");
            yield return Component.Parse(resource[BuiltInPrefix.Length..], text, "", Origin.BuiltIn, diagnostics)!;
        }
    }

    public static IEnumerable<Component> Published(IEnumerable<Inventory> applied, Diagnostics diagnostics)
    {
        foreach (var stored in applied.Where(inventory => inventory.Format == FileFormats.Component))
        {
            var origin = stored.Namespace == Inventory.ComponentsNamespace ? Origin.Cluster : Origin.Namespace;
            var text = stored.Record.GetValueOrDefault(Component.RecordKey, "");
            if (Component.Parse(stored.Name, text, stored.Namespace, origin, diagnostics) is { } component) yield return component;
            else diagnostics.Warn(stored.StoredAs.ToString(), default, "", "is not used, because this release cannot read it");
        }
    }

    /// <summary>Those of the components that serve a namespace.</summary>
    public static ComponentCatalog For(string @namespace, IEnumerable<Component> all) =>
        new(all.Where(each => each.Namespace is "" or Inventory.ComponentsNamespace || each.Namespace == @namespace));

    /// <summary>One for the resource's class comes before one for any class. Null if there is neither.</summary>
    public Component? Find(Resource resource) =>
        byType[resource.Type].FirstOrDefault(each => each.Class == resource.Class)
        ?? byType[resource.Type].FirstOrDefault(each => each.Class.Length == 0);

    public string WhyNotFound(Resource resource) => byType[resource.Type].Any()
        ? $"no component provides '{resource.Type}' with the class '{resource.Class}': "
            + $"publish one, or use a class of {Field.List(byType[resource.Type].Select(each => each.Class))}"
        : $"no component provides '{resource.Type}': publish one with 'gossip apply', or use one of {KnownTypes}";

    /// <summary>An error message if the component, or one that it needs, needs itself.</summary>
    public string? CycleIn(Component component)
    {
        Graph.Sort([component], each => each.Needs.Select(Find).OfType<Component>(), out var cycle);
        return cycle.Length == 0 ? null
            : $"components need each other in a cycle ({string.Join(" -> ", cycle.Select(each => each.Name))}): remove one resource";
    }
}
