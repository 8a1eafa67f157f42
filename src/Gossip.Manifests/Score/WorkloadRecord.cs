using System.Text.Json;
using System.Text.Json.Nodes;
using Gossip.Kubernetes.Manifests;

namespace Gossip.Formats.Score;

/// <summary>What a workload remembers of an instance that it uses.</summary>
/// <param name="ComponentNamespace">As <see cref="Score.Component.Namespace"/>.</param>
/// <param name="Checksum">Of the component.</param>
/// <param name="Outputs">A hash of the outputs.</param>
/// <param name="Source">The workload whose params the instance has.</param>
/// <param name="Gives">Whether this workload gives params itself.</param>
/// <param name="Params">Null if they are not stored.</param>
sealed record InstanceRecord(
    string Uid, string Name, string Component, string ComponentNamespace, string Checksum, string Outputs, string Source, bool Gives,
    JsonObject? Params);

/// <summary>What the cluster remembers of a workload, so that workloads which are applied separately fit together.</summary>
/// <param name="Ports">By workload and name: its own, and those of others that it has looked up.</param>
/// <param name="WaitsFor">The Services without which it does not start.</param>
/// <param name="Components">The texts of the published components that it uses, by name.</param>
sealed record WorkloadRecord(
    string Name, string Namespace, Dictionary<string, Dictionary<string, long>> Ports, string[] WaitsFor, InstanceRecord[] Instances,
    Dictionary<string, string> Components)
{
    const string Key = "workload", ComponentPrefix = "component.";

    public InstanceRecord? Find(string uid) => Instances.FirstOrDefault(instance => instance.Uid == uid);

    /// <summary>The copies of its components, for when they are no longer published.</summary>
    public IEnumerable<Component> Copies(Diagnostics diagnostics) => Instances.DistinctBy(instance => instance.Component)
        .Select(each => Components.TryGetValue(each.Component, out var text)
            ? Component.Parse(each.Component, text, each.ComponentNamespace, Origin.Deleted, diagnostics)
            : null)
        .OfType<Component>();

    public static WorkloadRecord[] AllOf(IEnumerable<Inventory> applied) =>
    [
        .. applied.Where(inventory => inventory.Format == FileFormats.Score).Select(Read).OfType<WorkloadRecord>()
            .OrderBy(record => record.Name, StringComparer.Ordinal),
    ];

    public void WriteTo(IDictionary<string, string> record)
    {
        var ports = Ports.OrderBy(workload => workload.Key, StringComparer.Ordinal).Select(workload => KeyValuePair.Create(
            workload.Key, (JsonNode?)new JsonObject(workload.Value.Select(port => KeyValuePair.Create(port.Key, (JsonNode?)port.Value)))));
        record[Key] = new JsonObject
        {
            ["ports"] = new JsonObject(ports),
            ["waitsFor"] = new JsonArray([.. WaitsFor.Select(service => (JsonNode)service)]),
            ["instances"] = new JsonArray([.. Instances.Select(each => new JsonObject
            {
                ["uid"] = each.Uid,
                ["name"] = each.Name,
                ["component"] = each.Component,
                ["componentNamespace"] = each.ComponentNamespace,
                ["checksum"] = each.Checksum,
                ["outputs"] = each.Outputs,
                ["source"] = each.Source,
                ["gives"] = each.Gives,
                ["params"] = each.Params?.DeepClone(),
            })]),
        }.ToJsonString();
        foreach (var (name, text) in Components) record[ComponentPrefix + name] = text;
    }

    /// <summary>Null if someone has damaged it.</summary>
    static WorkloadRecord? Read(Inventory stored)
    {
        try
        {
            var root =
                JsonNode.Parse(stored.Record.GetValueOrDefault(Key, ""), documentOptions: new() { AllowDuplicateProperties = false });
            var ports = (root.Below("ports") as JsonObject ?? []).ToDictionary(
                workload => workload.Key,
                workload => (workload.Value as JsonObject ?? []).ToDictionary(port => port.Key, port => port.Value.AsInteger() ?? 0));
            var instances = (root.Below("instances") as JsonArray ?? []).OfType<JsonObject>().Select(each => new InstanceRecord(
                each["uid"].AsText(), each["name"].AsText(), each["component"].AsText(), each["componentNamespace"].AsText(),
                each["checksum"].AsText(), each["outputs"].AsText(), each["source"].AsText(),
                each["gives"]?.GetValueKind() == JsonValueKind.True, each["params"] as JsonObject));
            var components = stored.Record.Where(entry => entry.Key.StartsWith(ComponentPrefix, StringComparison.Ordinal))
                .ToDictionary(entry => entry.Key[ComponentPrefix.Length..], entry => entry.Value);
            string[] waitsFor = [.. (root.Below("waitsFor") as JsonArray ?? []).Select(service => service.AsText())];
            return new WorkloadRecord(stored.Name, stored.Namespace, ports, waitsFor, [.. instances], components);
        }
        catch (Exception damaged) when (damaged is JsonException or InvalidOperationException)
        {
            return null;
        }
    }
}
