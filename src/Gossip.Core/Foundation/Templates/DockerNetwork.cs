using Gossip.Core.Primitives;

namespace Gossip.Core.Templates;

/// <summary>
/// The annotations that give a pod what a container has on a Docker network. They are read where they are needed, because only the
/// annotations are stored with a running pod. A value that is not valid counts as absent.
/// </summary>
static class DockerNetwork
{
    /// <summary>Bare names resolve, also at 127.0.0.11, and the pod sees the clients of its host ports.</summary>
    public const string Enabled = "gossip.dev/docker-network";

    public const string SharedNetworks = "gossip.dev/shared-networks", Servers = "gossip.dev/dns-servers";

    public const string HostGateway = "gossip.dev/host-gateway", Hostname = "gossip.dev/hostname", Domain = "gossip.dev/domain";

    /// <summary>In <see cref="Hostname"/>, these stand for the names of the node and the pod.</summary>
    public const string NodeName = "$(NODE_NAME)", PodName = "$(POD_NAME)";

    /// <summary>As many as resolv.conf takes.</summary>
    public const int MaxServers = 3;

    /// <summary>The kernel's limit for the host name and the domain name.</summary>
    const int MaxName = 64;

    public static bool IsOn(PodTemplate pod) =>
        pod.Annotations[Enabled] == "true" && !pod.HostNetwork && RuntimeNames.RunsImages(pod.RuntimeClass);

    public static IEnumerable<Ipv4> ServersOf(PodTemplate pod) =>
        Items(pod, Servers).Select(server => Ipv4.TryParse(server)).OfType<Ipv4>().Take(MaxServers);

    /// <summary>The names that stand for the pod's machine.</summary>
    public static IEnumerable<string> HostGatewayOf(PodTemplate pod) => Items(pod, HostGateway).Where(IsName);

    /// <summary>Unlike <c>spec.hostname</c>, it may have dots, underscores and capitals.</summary>
    public static string? HostnameOf(PodTemplate pod, string nodeName, string podName)
    {
        if (pod.Annotations[Hostname] is not { } written) return null;
        var name = Fill(written, nodeName, podName);
        if (name != written && name.Length > MaxName) name = name[..MaxName];
        return IsName(name) ? name : null;
    }

    public static string Fill(string hostname, string nodeName, string podName) =>
        hostname.Replace(NodeName, nodeName, StringComparison.Ordinal).Replace(PodName, podName, StringComparison.Ordinal);

    public static string? DomainOf(PodTemplate pod) => pod.Annotations[Domain] is { } name && IsName(name) ? name : null;

    /// <summary>It can go into a hosts file as it is.</summary>
    public static bool IsName(string name) =>
        name.Length is > 0 and <= MaxName && name.All(c => char.IsAsciiLetterOrDigit(c) || c is '.' or '_' or '-');

    static string[] Items(PodTemplate pod, string annotation) =>
        pod.Annotations[annotation]?.Split(',', StringSplitOptions.TrimEntries) ?? [];
}
