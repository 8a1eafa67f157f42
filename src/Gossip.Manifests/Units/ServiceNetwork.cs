using System.Text.Json.Nodes;
using Gossip.Core.Network;
using Gossip.Core.Ports;
using Gossip.Core.Templates;

namespace Gossip.Formats.Units;

/// <summary>A service that is cut off from the network gets a network of its own, and a NetworkPolicy that allows nothing.</summary>
static class ServiceNetwork
{
    /// <returns>Null for a service on the machine's network.</returns>
    public static JsonObject? ApplyTo(UnitPod pod, Unit unit)
    {
        var denied = unit.Words(unit.All("IPAddressDeny"));
        var deniesAll = denied.Exists(each => each.Word == "any") && unit.Last("IPAddressAllow") is null;
        if (!unit.IsTrue("PrivateNetwork") && !deniesAll)
        {
            if (denied.Count > 0)
                unit.Error(denied[0].Entry, "is supported only as 'any', without IPAddressAllow=, and the service must not be reachable "
                    + "without its filter: write a manifest with a NetworkPolicy, or empty the setting in a drop-in");
            return null;
        }
        pod.Spec.Remove("hostNetwork");
        pod.RequireIsolation();
        UnitPod.At(pod.Spec, "nodeSelector")[NetworkTerms.PoliciesLabel] = "true";
        var policy = ObjectMeta.New("networking.k8s.io/v1", "NetworkPolicy", unit.Name.ObjectName);
        policy.WithAnnotation(Policy.OfflineKey, "true");
        UnitPod.At(policy, "spec", "podSelector", "matchLabels")[PodRelations.UnitLabel] = unit.Name.ObjectName;
        policy["spec"]!["policyTypes"] = UnitPod.Texts(["Ingress", "Egress"]);
        return policy;
    }
}
