using System.Text.Json.Nodes;
using Gossip.Core.Tables.Quotas;
using Gossip.Core.View;
using Gossip.Kubernetes.Manifests;

namespace Gossip.Kubernetes.Kinds.Showing;

/// <summary>A pod shows the amounts that it runs with: also LimitRange defaults, and limits that stand for missing requests.</summary>
static class PodResources
{
    public static IEnumerable<JsonObject> ContainersOf(JsonNode? spec) =>
        (spec.Below("initContainers") as JsonArray ?? []).Concat(spec.Below("containers") as JsonArray ?? []).OfType<JsonObject>();

    public static void Show(JsonObject spec, PodTemplate pod)
    {
        foreach (var container in ContainersOf(spec))
        {
            if (pod.Find(container["name"].AsText()) is not { } actual) continue;
            foreach (var part in (ReadOnlySpan<string>)[Usage.Requests, Usage.Limits])
                foreach (var (name, amount) in Usage.Of(actual, part))
                    TryAdd(container, part, name, container.Below("resources", Usage.Limits, name) ?? ResourceList.Format(name, amount));
        }
    }

    /// <summary>Takes the requests that <see cref="Show"/> added out of a Pod that is sent back. They would make it another pod.</summary>
    public static bool TakeOut(JsonObject spec, ObjectView held)
    {
        var stored = ContainersOf(ManifestMapper.ToJson(held)["spec"]).ToLookup(container => container["name"].AsText());
        var isChanged = false;
        foreach (var container in ContainersOf(spec))
        {
            if (container["resources"] is not JsonObject resources || resources[Usage.Requests] is not JsonObject requests) continue;
            var before = stored[container["name"].AsText()].FirstOrDefault().Below("resources", Usage.Requests);
            foreach (var (name, amount) in requests.ToArray())
                if (before.Below(name) is null && JsonQuantity.Milli(amount) == JsonQuantity.Milli(resources.Below(Usage.Limits, name)))
                    isChanged |= requests.Remove(name);
            if (requests.Count == 0 && before is null) resources.Remove(Usage.Requests);
        }
        return isChanged;
    }

    /// <summary>False if the container has that amount already, or there is none to add.</summary>
    public static bool TryAdd(JsonObject container, string part, string name, JsonNode? amount)
    {
        if (amount is null) return false;
        if (container["resources"] is not JsonObject resources) container["resources"] = resources = [];
        if (resources[part] is not JsonObject amounts) resources[part] = amounts = [];
        return amounts.TryAdd(name, amount.DeepClone());
    }
}
