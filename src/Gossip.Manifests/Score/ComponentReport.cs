using System.Text.Json.Nodes;

namespace Gossip.Formats.Score;

sealed record InputReport(string Name, string Type, bool Required, JsonNode? Default, string Description);

sealed record OutputReport(string Name, bool Secret);

/// <param name="Outdated">Whether the workload was applied with another version of the component.</param>
sealed record UserReport(string Namespace, string Workload, string Instance, bool Outdated);

/// <summary>A component as <c>gossip components</c> shows it.</summary>
/// <param name="Scope"><c>built-in</c>, <c>cluster</c> or <c>namespace</c>.</param>
/// <param name="Namespace">Empty unless it serves one namespace.</param>
/// <param name="Deleted">It is no longer published, but still in use.</param>
sealed record ComponentReport(
    string Name, string Type, string Class, string Scope, string Namespace, bool Deleted, string Description, InputReport[] Inputs,
    OutputReport[] Outputs, string[] Needs, UserReport[] Users, string Manifest)
{
    public const string BuiltIn = "built-in";

    public static ComponentReport[] AllOf(IReadOnlyList<Inventory> applied, Diagnostics diagnostics)
    {
        var workloads = WorkloadRecord.AllOf(applied);
        Component[] all =
        [
            .. ComponentCatalog.BuiltIn(diagnostics).Concat(ComponentCatalog.Published(applied, diagnostics))
                .Concat(workloads.SelectMany(workload => workload.Copies(diagnostics))).DistinctBy(each => (each.Name, each.Namespace))
                .OrderBy(each => each.Name, StringComparer.Ordinal).ThenBy(each => each.Origin)
                .ThenBy(each => each.Namespace, StringComparer.Ordinal),
        ];
        return [.. all.Select(component => Of(component, ComponentCatalog.For(component.Namespace, all), workloads))];
    }

    static ComponentReport Of(Component component, ComponentCatalog catalog, WorkloadRecord[] workloads)
    {
        var spec = component.Spec;
        var scope = component.Namespace switch { "" => BuiltIn, Inventory.ComponentsNamespace => "cluster", _ => "namespace" };
        var inputs = spec["inputs"].Children.Select(input => new InputReport(
            input.Name, InputTypes.Of(input), input["required"].IsTrue, input["default"].Value?.DeepClone(), input["description"].Text));
        var users = from workload in workloads.OrderBy(each => each.Namespace, StringComparer.Ordinal)
                    from instance in workload.Instances
                    where instance.Component == component.Name && instance.ComponentNamespace == component.Namespace
                    select new UserReport(workload.Namespace, workload.Name, instance.Name, instance.Checksum != component.Checksum);
        return new ComponentReport(
            component.Name, component.Type, component.Class, scope, scope == "namespace" ? component.Namespace : "",
            component.Origin == Origin.Deleted, spec["description"].Text, [.. inputs],
            [.. spec["outputs"].Children.Select(output => new OutputReport(output.Name, IsSecret(component, output.Name, catalog)))],
            [.. component.Needs.Select(need => need.Type).Distinct()], [.. users], component.Text);
    }

    /// <summary>An output may pass on a secret of something that its component needs.</summary>
    static bool IsSecret(Component component, string output, ComponentCatalog catalog) =>
        Graph.Sort([(Component: component, Output: output)], each => Sources(each.Component, each.Output, catalog), out _)
            .Select(each => each.Component.Spec["outputs"][each.Output])
            .Any(value => value["secretKeyRef"].Exists || Placeholders.In(value).Any(each => each.Placeholder.Steps[0] == "secrets"));

    static IEnumerable<(Component Component, string Output)> Sources(Component component, string output, ComponentCatalog catalog) =>
        from each in Placeholders.In(component.Spec["outputs"][output])
        let steps = each.Placeholder.Steps
        where steps is ["resources", _, _, ..]
        let source = catalog.Find(component.Needs.First(need => need.Name == steps[1]))
        where source is not null
        select (source, steps[2]);
}
