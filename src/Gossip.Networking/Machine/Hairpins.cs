using System.Text.Json.Nodes;
using Gossip.Core.Network;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;

namespace Gossip.Networking.Machine;

/// <summary>
/// Lets an engine's pod reach itself through a Service. The packet must leave the bridge by the port that it came in on, which a bridge
/// does only in hairpin mode.
/// </summary>
sealed class Hairpins(SystemTool ip)
{
    Ipv4[] done = [];

    /// <summary>Costs a process only when an engine of this machine has a new pod.</summary>
    public async Task EnableAsync(NetworkPlan plan, bool isCheck)
    {
        var remote = plan.Routes.Select(route => route.To).ToHashSet();
        // The engines have the upper half of a node's range.
        Ipv4[] pods =
        [
            .. from pod in plan.Running
               let range = Ipv4Range.Around(pod, AddressPlan.PodRangeBits)
               where plan.Ranges.Pods.Contains(pod) && !remote.Contains(range) && pod.Value >= range[range.Size / 2].Value
               select pod,
        ];
        var isDue = (isCheck ? pods : pods.Except(done)).Any();
        done = pods;
        if (!isDue) return;
        var (json, problem) = await ip.RunAsync(["-j", "-d", "link", "show", "type", "veth"]).ConfigureAwait(false);
        if (problem.Length > 0) return;
        var commands = string.Concat(
            from port in JsonNode.Parse(json)!.AsArray()
            where (string?)port!["master"] is { } bridge && bridge.StartsWith("gsp-", StringComparison.Ordinal)
                && (bool?)port["linkinfo"]?["info_slave_data"]?["hairpin"] == false
            select $"link set {port["ifname"]} type bridge_slave hairpin on\n");
        // A pod may be gone by now, which must not stop the others.
        if (commands.Length > 0) await ip.RunAsync(["-force", "-batch", "-"], commands).ConfigureAwait(false);
    }
}
