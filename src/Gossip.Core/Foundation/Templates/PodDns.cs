using System.Collections.Immutable;
using System.Text.Json;
using Gossip.Core.Primitives;

namespace Gossip.Core.Templates;

/// <summary>Whom a pod's programs ask for addresses.</summary>
enum DnsPolicy : byte
{
    /// <summary>The cluster; a pod with the node's network asks whom the node asks.</summary>
    ClusterFirst,

    /// <summary>The cluster, with the node's network too.</summary>
    ClusterFirstWithHostNet,

    /// <summary>Whom the node asks.</summary>
    Default,

    /// <summary>Nobody but those that the pod names.</summary>
    None,
}

/// <summary><c>dnsPolicy</c> and <c>dnsConfig</c> of a pod.</summary>
/// <param name="Options">As in resolv.conf: <c>ndots:2</c>.</param>
sealed record PodDns(
    DnsPolicy Policy, ImmutableArray<string> Nameservers, ImmutableArray<string> Searches, ImmutableArray<string> Options)
{
    /// <summary>What a pod has that says nothing of it.</summary>
    public static readonly PodDns Usual = new(DnsPolicy.ClusterFirst, [], [], []);
}

/// <summary>A line of a pod's <c>/etc/hosts</c>.</summary>
sealed record HostAlias(string Ip, ImmutableArray<string> Names);

/// <summary>What a pod is called, and how it finds others by their names, as <see cref="PodTemplateReader"/> reads it.</summary>
sealed class NamesReader(TemplateFaults faults)
{
    // Kubernetes' own bounds: resolvers read no more.
    const int NameserversMost = 3, SearchesMost = 32, OptionsMost = 32;
    const string Missing = "is missing: dnsPolicy None needs at least one name server";
    const int AliasesMost = 256, NamesMost = 64;

    /// <param name="root">The whole template's JSON.</param>
    /// <param name="template">What was read of the rest; null when that cannot be.</param>
    public PodTemplate? Add(JsonElement root, PodTemplate? template)
    {
        if (template is null || JsonTexts.Member(root, "spec", JsonValueKind.Object) is not { } spec) return template;
        return template with
        {
            Hostname = ReadLabel(spec, "hostname"),
            Subdomain = ReadLabel(spec, "subdomain"),
            HasFullHostname = JsonTexts.Member(spec, "setHostnameAsFQDN", JsonValueKind.True) is not null,
            Dns = ReadDns(spec),
            HostAliases = ReadAliases(spec),
            HasServiceVariables = JsonTexts.Member(spec, "enableServiceLinks", JsonValueKind.False) is null,
        };
    }

    string ReadLabel(JsonElement spec, string field)
    {
        var name = JsonTexts.Text(spec, field) ?? "";
        faults.RefuseIf(name.Length > 0 && !NameGrammar.IsDnsLabel(name), $"spec.{field}", $"\"{name}\" is not a DNS label");
        return name;
    }

    PodDns ReadDns(JsonElement spec)
    {
        var named = JsonTexts.Text(spec, "dnsPolicy");
        var policy = DnsPolicy.ClusterFirst;
        faults.RefuseIf(
            !string.IsNullOrEmpty(named) && !(Enum.TryParse(named, out policy) && policy.ToString() == named), "spec.dnsPolicy",
            $"\"{named}\" is neither ClusterFirst, ClusterFirstWithHostNet, Default nor None");
        const string Path = "spec.dnsConfig";
        if (JsonTexts.Member(spec, "dnsConfig", JsonValueKind.Object) is not { } config)
        {
            faults.RefuseIf(policy == DnsPolicy.None, Path, Missing);
            return policy == DnsPolicy.ClusterFirst ? PodDns.Usual : PodDns.Usual with { Policy = policy };
        }
        var nameservers = Words(config, "nameservers", Path, NameserversMost);
        foreach (var server in nameservers)
            faults.RefuseIf(!System.Net.IPAddress.TryParse(server, out _), $"{Path}.nameservers", $"\"{server}\" is not an IP address");
        faults.RefuseIf(policy == DnsPolicy.None && nameservers.IsEmpty, $"{Path}.nameservers", Missing);
        var options = faults.Items(config, "options", Path, OptionsMost).Select(item =>
        {
            var name = Word(JsonTexts.Text(item.Item, "name") ?? "", $"{item.Field}.name");
            return JsonTexts.Text(item.Item, "value") is { Length: > 0 } value ? $"{name}:{Word(value, $"{item.Field}.value")}" : name;
        });
        return new PodDns(policy, nameservers, Words(config, "searches", Path, SearchesMost), [.. options]);
    }

    ImmutableArray<HostAlias> ReadAliases(JsonElement spec) =>
    [
        .. faults.Items(spec, "hostAliases", "spec", AliasesMost).Select(item =>
        {
            var ip = JsonTexts.Text(item.Item, "ip") ?? "";
            faults.RefuseIf(!System.Net.IPAddress.TryParse(ip, out _), $"{item.Field}.ip", $"\"{ip}\" is not an IP address");
            return new HostAlias(ip, Words(item.Item, "hostnames", item.Field, NamesMost));
        }),
    ];

    ImmutableArray<string> Words(JsonElement of, string name, string path, int most) =>
    [
        .. faults.Items(of, name, path, most)
            .Select(item => Word(item.Item.ValueKind == JsonValueKind.String ? item.Item.GetString()! : "", item.Field)),
    ];

    /// <summary>It becomes a part of a line, so it must not end it.</summary>
    string Word(string text, string field)
    {
        faults.RefuseIf(
            text.Length is 0 or > Wire.Limits.Name || text.AsSpan().IndexOfAnyInRange('\0', ' ') >= 0, field,
            "is not a word without spaces");
        return text;
    }
}
