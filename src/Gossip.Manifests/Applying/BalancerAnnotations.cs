using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Gossip.Kubernetes.Manifests;

namespace Gossip.Formats.Applying;

/// <summary>The annotations that make a cloud's load balancer internal, or restrict its clients. Each cloud has its own names.</summary>
static partial class BalancerAnnotations
{
    public const string Remedy = "the nodes would accept any client. Set spec.loadBalancerSourceRanges, "
        + "and close the node ports with spec.allocateLoadBalancerNodePorts: false and no nodePort";

    const string SourceRanges = "service.beta.kubernetes.io/load-balancer-source-ranges";

    /// <param name="field">A path that ends in the annotation's key.</param>
    public static bool Restricts(string field, string value)
    {
        var isForBalancer = field.Contains('/') && !field.Contains(SourceRanges) && !field.Contains("external-dns");
        if (!isForBalancer) return false;
        var name = field[(field.IndexOf('/') + 1)..].TrimEnd(']');
        return RestrictingName().IsMatch(name) || KindName().IsMatch(name) && InternalKind().IsMatch(value);
    }

    /// <summary>Whether Gossip serves it as a load balancer, and any client can reach it. Source ranges do not cover node ports.</summary>
    public static bool IsOpen(JsonObject service)
    {
        var spec = service["spec"];
        if (spec.Below("type").AsText() != "LoadBalancer" || spec.Below("loadBalancerClass").AsText().Length > 0) return false;
        var hasRanges = spec.Below("loadBalancerSourceRanges") is JsonArray { Count: > 0 }
            || service.Below("metadata", "annotations", SourceRanges).AsText().Trim().Length > 0;
        var hasNodePorts = $"{spec.Below("allocateLoadBalancerNodePorts")}" != "false"
            || (spec.Below("ports") as JsonArray ?? []).Any(port => $"{port.Below("nodePort")}" is not ("" or "0"));
        return !hasRanges || hasNodePorts;
    }

    [GeneratedRegex(
        @"\b(internal|intranet|private$|disable-public|allowed|allow-rules|deny|(allow|deny|white|black|block)-?list|acl|firewall"
        + @"|security-groups|source-(ranges|cidrs))\b", RegexOptions.IgnoreCase)]
    private static partial Regex RestrictingName();

    [GeneratedRegex(@"\b(type|scheme|network|class|scope|visibility)$", RegexOptions.IgnoreCase)]
    private static partial Regex KindName();

    [GeneratedRegex("^(internal|intranet|inner|private)$", RegexOptions.IgnoreCase)]
    private static partial Regex InternalKind();
}
