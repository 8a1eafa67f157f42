using System.Text.Json.Nodes;
using Gossip.Kubernetes.Manifests;

namespace Gossip.Formats.Score;

/// <summary>Turns the params of a resource into the inputs of its component.</summary>
sealed class InputBinder(Component component, Neighbours neighbours)
{
    readonly Field declared = component.Spec["inputs"];

    /// <summary>The workloads whose ports were looked up.</summary>
    public Dictionary<string, Dictionary<string, long>> Ports { get; } = [];

    /// <summary>The params that the component knows, expanded and in their types.</summary>
    public JsonObject Read(Field given, Scope scope)
    {
        var result = new JsonObject();
        foreach (var param in given.Sorted)
        {
            var value = scope.Expand(param);
            if (!declared[param.Name].Exists) ReportUnknown(param);
            else if (Convert(value, declared[param.Name], param) is { } converted) result[param.Name] = converted;
        }
        return result;
    }

    /// <summary>It may be meant for another implementation of Score. But a misspelt size or class would put data at risk.</summary>
    void ReportUnknown(Field param)
    {
        var known = $"the inputs of {component.Name} are {Field.List(declared.Children.Select(input => input.Name))}";
        if (declared["storageClass"].Exists) param.Error($"is unknown: {known}");
        else param.Warn($"has no effect: {known}");
    }

    /// <summary>Every input, with the defaults, and with ports as numbers.</summary>
    /// <param name="at">Where the params are, or would be.</param>
    public JsonObject Complete(GivenParams given, Field at, Scope defaults)
    {
        var inputs = new JsonObject();
        foreach (var input in declared.Children)
        {
            inputs[input.Name] = Convert(given.Params![input.Name] ?? defaults.Expand(input["default"]), input, at[input.Name]);
            // A param that is written and has no value has had its error, or is an optional input that is passed on.
            if (inputs[input.Name] is null && input["required"].IsTrue && !(at[input.Name].Exists && at.Diagnostics.Errors.Count > 0))
                at[input.Name].Error($"is missing, and the component {component.Name} requires it: {Describe(input)}");
        }
        var workload = inputs["workload"].AsText() is { Length: > 0 } named ? named : given.Workload;
        foreach (var input in declared.Children.Where(input => InputTypes.Of(input) == InputTypes.Port))
            inputs[input.Name] = FindPort(inputs[input.Name], workload, at[input.Name]) is { } port ? InputTypes.Number(port) : null;
        return inputs;
    }

    static string Describe(Field input) =>
        $"add {InputTypes.Describe(InputTypes.Of(input))}" + (input["description"].Exists ? $" ({input["description"].Text})" : "");

    static JsonNode? Convert(JsonNode? value, Field input, Field at)
    {
        if (value is null) return null;
        var type = InputTypes.Of(input);
        var converted = InputTypes.Convert(value, type);
        if (converted is null) at.Error($"must be {InputTypes.Describe(type)}");
        else if (type == InputTypes.Path && converted.AsText().AsSpan().ContainsAny("*[(^|"))
            at.Warn("is matched literally, not as a pattern: write the prefix that the paths have in common");
        return converted;
    }

    /// <param name="port">Null for the workload's only port, if it has just one.</param>
    long? FindPort(JsonNode? port, string workload, Field at)
    {
        var (number, name) = (port.AsInteger(), port.AsText());
        if ((neighbours.PortsOf(workload) ?? (number is null ? neighbours.FormerPortsOf(workload) : null)) is not { } ports)
        {
            if (name.Length > 0) at.Error($"names a port of '{workload}', which is no Score workload here: apply it, or give a number");
            return number;
        }
        Ports[workload] = ports;
        if (port is null) return ports.Count == 1 ? ports.Values.Single() : null;
        if (number is { } wanted ? ports.ContainsValue(wanted) : ports.TryGetValue(name, out wanted)) return wanted;
        var known = Field.List(ports.Select(each => $"{each.Key} ({each.Value})"));
        at.Error($"is not in service.ports of the workload {workload}, which has {known}");
        return null;
    }
}
